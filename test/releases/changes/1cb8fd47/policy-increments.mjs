// A custom policy reads the second parameter of `select` at a registrar.
import { PoolUser, silent } from 'rserpool';
import { oldestFirst, patient, startRegistrar, webServer } from './shared/operations.mjs';

const increments = new Set();
const { policies, policy } = oldestFirst((given) => increments.add(given));
await startRegistrar({ policies });
await webServer(undefined, { policy });
await new PoolUser({ log: silent }).resolve('Web', { timeoutMs: patient.timeoutMs });
console.log(...increments);
process.exit();
