import { connect, Registrar, serve } from 'rserpool';

const patient = { timeoutMs: 60_000 };
await Registrar.start();

/** One server and its client. `replace` starts a second server, and ends the first by 'abort' or 'drain'. */
export async function start(name, handlers, options = {}) {
  let server = await serve(name, handlers, { ...patient, ...options });
  const replace = async (how = 'abort') => {
    const old = server;
    server = await serve(name, handlers, { ...patient, ...options });
    await old[how]();
  };
  return { pool: connect(name, patient), replace };
}

/** The items of a stream, and the code of its error, as JSON. */
export async function itemsOf(stream, onItem) {
  const items = [];
  try {
    for await (const item of stream) {
      items.push(item);
      await onItem?.(items.length);
    }
  } catch (error) {
    items.push(error.code);
  }
  return JSON.stringify(items);
}

export const codeOf = (error) => error.code;
