import { silence, startRegistrar, startServer, within } from './pool.mjs';

/** The registrar restarts, and a server with another policy reaches it first. Resolves once the old server has been rejected. */
export async function rejectOldServer() {
  const stopped = await startRegistrar({ asap: '127.0.0.1:4000' });
  const old = await startServer('old', stopped);
  const events = [];
  old.on('event', ({ type }) => type === 'rejected' && events.push(type));
  await stopped.stop();
  const restore = silence(4000);
  const registrar = await startRegistrar({ asap: ['127.0.0.1:4001', '127.0.0.1:4000'] });
  const next = await startServer('new', registrar, {
    registrars: ['127.0.0.1:4001'],
    policy: { name: 'random' },
  });
  restore();
  await within(60_000, () => events.length > 0);
  return { registrar, old, next, events };
}
