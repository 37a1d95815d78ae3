// A process that is to be killed: a registrar, or an element that echoes all but 'wait'. It sends its address to its parent, and exits with it.
import { PoolElement, Registrar } from 'rserpool';
import type { ServedSession, TransportName } from 'rserpool';
import { networkOptions } from './network.ts';

export type VictimOptions = { readonly transport: TransportName } & (
  | { readonly role: 'registrar'; readonly peers: readonly string[] }
  | { readonly role: 'element'; readonly registrars: readonly string[] }
);

const options = JSON.parse(process.argv[2] ?? '') as VictimOptions; // written by run.ts
const network = networkOptions(options.transport);

async function serve(session: ServedSession): Promise<void> {
  for await (const message of session) if (message.text() !== 'wait') await session.send(message.data);
}

if (options.role === 'registrar') {
  const registrar = await Registrar.start({
    ...network,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    peers: options.peers,
  });
  process.send?.({ id: registrar.id, address: registrar.asapAddress });
} else {
  const element = await PoolElement.register({
    ...network,
    registrars: options.registrars,
    pool: 'Pool',
    commits: false,
    serve,
  });
  process.send?.({ id: element.id, address: element.address });
}
process.on('disconnect', () => process.exit());
