// Corrects 0.2.0: a client on another host was sent to its own loopback address.
import { PoolElement } from 'rserpool';
import { addNeighbour, command, patient, run, startRegistrar } from './shared/operations.mjs';

const there = await addNeighbour();
await startRegistrar({ asap: ['0.0.0.0'] });
await PoolElement.register({ ...patient, pool: 'Web', service: 'tcp:127.0.0.1:8080' });
const { code, output } = await run(
  ...there,
  ...command,
  'resolve',
  'Web',
  '--registrar=10.9.0.1',
  '--timeout=100s',
);
console.log('exit code', code, 'is told 127.0.0.1:', output.includes('127.0.0.1'));
process.exit();
