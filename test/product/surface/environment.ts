import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Library from 'rserpool';
import type * as Rpc from 'rserpool/rpc';
import type { Entry } from './report.ts';

/** Only a server with a state needs a key. */
class Counter {
  count = 0;
  add(): number {
    return ++this.count;
  }
}

/** The environment variables that the library of a built work tree reads while a small pool starts. */
export async function environmentSurface(root: string): Promise<Entry[]> {
  const resolver = createRequire(join(root, 'packages/rserpool/package.json'));
  const load = (entry: string): Promise<unknown> => import(pathToFileURL(resolver.resolve(entry)).href);
  const { PoolElement, PoolUser, Registrar } = (await load('rserpool')) as typeof Library;
  const { serve } = (await load('rserpool/rpc')) as typeof Rpc;
  const entries: Entry[] = [];
  const ours: Record<string, string> = {};
  const { env } = process;
  process.env = new Proxy(env, {
    get(_, name): unknown {
      if (typeof name !== 'string' || !name.startsWith('RSERPOOL_')) return Reflect.get(env, name);
      entries.push(['environment', name]);
      return ours[name];
    },
  });
  try {
    const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
    const registrars = [registrar.asapAddress];
    const element = await PoolElement.register({
      pool: 'Pool',
      registrars,
      commits: false,
      serve: () => undefined,
    });
    ours['RSERPOOL_REGISTRAR'] = registrar.asapAddress;
    await new PoolUser({}).close();
    await element.deregister();
    ours['RSERPOOL_KEY'] = '5e'.repeat(32);
    const server = await serve('Calls', Counter, { methods: ['add'], signals: false });
    await server.deregister();
    await registrar.stop();
    return entries;
  } finally {
    process.env = env;
  }
}
