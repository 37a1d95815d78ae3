import { type Pool, unfinished } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { type App, itemsOf, type Send, url, type WebApp } from '../web-app.ts';

/** Delivers each response only when it has ended, and loses one frame with all behind it in that response. */
function losing(send: Send, framesBefore: number, onLoss: () => unknown): Send {
  let left = framesBefore;
  return async (to, init) => {
    const response = await send(to, init);
    const frames = (await response.text()).split(/(?<=\n\n)/);
    if (frames[0]?.includes('"miss"')) return new Response(frames[0], response);
    const kept = left < 0 ? frames : frames.slice(0, left);
    left -= frames.length;
    const body = async function* () {
      for (const frame of kept) yield Buffer.from(frame);
      if (kept.length < frames.length) await new Promise(setImmediate).then(onLoss);
    };
    return new Response(body(), response);
  };
}

/** Tests a page's calls with steps through lost frames, reloads and readers who leave. */
export function testInterruptedSteps(newApp: () => WebApp<Pool<typeof App>>): void {
  test.each(['retried', 'reloaded'])(
    'whichever frame is lost, a call that is %s has each effect once',
    async (way) => {
      let losses = 0;
      for (let lost = 0; lost === losses; lost++) {
        const { world, send, open, storage } = newApp();
        const page = open({
          fetch: losing(send, lost, () => ++losses && way === 'reloaded' && page.close()),
        });
        let app = page.session({ storage });
        const persist = <T>(call: () => Promise<T>): Promise<T> =>
          call().catch((error: unknown) => {
            expect(error).toMatchObject({ code: 'closed' });
            app = open().session({ storage });
            return call();
          });
        const price = await persist(() => app.checkOut('good'));
        const words = await persist(() => itemsOf(app.ask(2)));
        expect(world.effects, `frame ${lost}`).toEqual([price, words.at(-1), words.length]);
        expect((await open().session({ storage }).view()).said).toEqual(words);
        expect([...storage.keys()]).toEqual([url]);
      }
      expect(losses).toBeGreaterThan(12);
    },
  );

  test('without a failure, no step or source runs twice', async () => {
    const { world, open } = newApp();
    const words = await itemsOf(open().session().meter(5));
    expect([world.effects, world.acts, world.sources]).toEqual([['slow', ...words], 6, 1]);
  });

  test.each(['break', 'signal', 'signal and reload'])(
    'a reader who leaves by %s pays for what it has read',
    async (way) => {
      for (let limit = 1; limit <= 4; limit++) {
        const { world, open, storage } = newApp();
        const [page, stop] = [open(), new AbortController()];
        const words: string[] = [];
        for await (const word of page.session({ storage }).ask(3, { signal: stop.signal })) {
          if (words.push(word) < limit) continue;
          if (way === 'break') break;
          stop.abort();
          if (way !== 'signal') await page.close();
          break;
        }
        const app = open().session({ storage });
        expect([await unfinished(app), (await app.view()).said]).toEqual([undefined, words]);
        expect(world.effects).toEqual([...words.slice(3), limit]);
      }
    },
  );
}
