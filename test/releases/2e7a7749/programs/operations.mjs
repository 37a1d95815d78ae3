// Credentials, listing and draining from a program, and a server's probes.
import { Registrar, serve, silent } from 'rserpool';
// The packed library has this module as rserpool/operations.
import { drainServers, listServers, makeCredentials, resumeServers } from '@rserpool/operations/operations';

await makeCredentials('keys');
const as = (identity) => ({ credential: `keys/${identity}`, log: silent });
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...as('registrar') });
const server = await serve(
  'greeter',
  { hello: () => 'hello' },
  {
    ...as('server'),
    registrars: [registrar.asapAddress],
    labels: { zone: 'a' },
    probes: '127.0.0.1:0',
    timeoutMs: 60_000,
  },
);
const options = {
  ...as('operator'),
  registrars: [registrar.enrpAddress],
  pool: 'greeter',
  labels: { zone: 'a' },
  timeoutMs: 60_000,
};

async function look() {
  for (const { labels, state } of await listServers(options)) console.log(labels.zone, state);
  console.log((await fetch(`http://${server.probesAddress}/healthz`)).status);
}

await look();
await drainServers(options).catch(({ code }) => console.log(code));
await drainServers({ ...options, force: true });
await look();
await resumeServers(options);
await look();
await drainServers({ ...options, labels: { zone: 'b' } }).catch(({ code }) => console.log(code));
await server.drain();
await registrar.stop();
