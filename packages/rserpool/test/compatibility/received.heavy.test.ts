import { expect, onTestFinished, test } from 'vitest';
import { connect, serve, silent } from '../../src/index.ts';
import type { Call, PoolElement, ServeOptions } from '../../src/index.ts';
import { all } from '../calls-world.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

/** A pool with one server for each version of a service. */
async function servedVersions<H extends object>(...versions: object[]) {
  const shared = { registrars: [(await startRegistrar({ timers: {} })).asapAddress], log: silent };
  const servers: PoolElement[] = [];
  const serveClass = async (version: object, options?: ServeOptions<object, unknown>): Promise<void> => {
    servers.push(await serve<object>('Pool', version, { ...shared, ...options }));
  };
  const abort = (count: number): Promise<unknown> =>
    Promise.all(servers.splice(0, count).map((server) => server.abort()));
  const deploy: typeof serveClass = async (version, options) => {
    await serveClass(version, options);
    await abort(servers.length - 1);
  };
  for (const version of versions) await serveClass(version);
  const pool = connect<H>('Pool', shared);
  onTestFinished(async () => {
    await pool.close();
    await abort(servers.length);
  });
  return { pool, serveClass, deploy };
}

test('a stream that runs again at a new version does not make a field of its setter', async () => {
  class Before {
    last = -1;
    async *count(_: undefined, { received }: Call): AsyncGenerator<number> {
      for (let item = received; item < 3; item++) yield await Promise.resolve((this.last = item));
    }
    view(): number[] {
      return [this.last];
    }
  }
  class After {
    seen: number[] = [];
    get last(): number {
      return this.seen.at(-1) ?? -1;
    }
    set last(item: number) {
      this.seen = [item];
    }
    async *count(_: undefined, { received }: Call): AsyncGenerator<number> {
      for (let item = received; item < 3; item++) yield await Promise.resolve((this.last = item));
    }
    view(): number[] {
      return this.seen;
    }
  }
  const { pool, deploy } = await servedVersions<typeof Before>(Before);
  const counter = pool.session();
  expect(await all(counter.count(), (count) => count === 2 && deploy(After))).toEqual([0, 1, 2]);
  expect(await counter.view()).toEqual([2]);
});
