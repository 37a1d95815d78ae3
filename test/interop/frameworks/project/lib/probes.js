// A route whose streams stay open until they are cancelled, so their items arrive only if nothing buffers them.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { handler } from 'rserpool/rpc/handler';

async function* pidUntilAborted(name, signal) {
  const aborted = once(signal, 'abort').then(() => console.log(`${name} is cancelled`));
  yield process.pid;
  await aborted;
}

class Probe {
  ends = [];

  read() {
    return this.ends;
  }

  async *plain(_, call) {
    yield* pidUntilAborted('the plain stream', call.signal);
  }

  async *withSteps(_, call) {
    const id = await call.step('id', () => randomUUID());
    let items = 0;
    try {
      for await (const pid of call.stream('pids', ({ parts, signal }) =>
        pidUntilAborted(`source ${parts.length + 1}`, signal),
      )) {
        items++;
        yield { id, pid };
      }
    } finally {
      this.ends.push({ id, items });
    }
  }
}

export const probes = handler(Probe, { pool: 'probes', methods: ['read', 'plain', 'withSteps'] });
