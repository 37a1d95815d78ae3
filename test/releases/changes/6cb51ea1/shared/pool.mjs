import { connect, Registrar, serve } from 'rserpool';

export const patient = { timeoutMs: 60_000 };
export const registrar = await Registrar.start();

/** One server and its client. `move` replaces the server. */
export async function start(name, handlers, options = {}, clientOptions = {}) {
  const add = () => serve(name, handlers, { ...patient, key: '5e'.repeat(32), ...options });
  const server = await add();
  const move = () => add().then(() => server.abort());
  return { server, move, pool: connect(name, { ...patient, ...clientOptions }) };
}

export const outcome = (promise) =>
  promise.then(
    (result) => result,
    (error) => error.code ?? error.name,
  );

export async function all(stream) {
  const items = [];
  for await (const item of stream) items.push(item);
  return items;
}
