import { onTestFinished } from 'vitest';
import { startRegistrar } from '../../pool/test/world.ts';
import type { PoolElement } from '../src/index.ts';
import { connect, serve, silent } from '../src/rpc/index.ts';
import type { ConnectOptions, Pool, ServeOptions } from '../src/rpc/index.ts';
import { recordingLog } from './step-support.ts';

export const key = 'ab'.repeat(32);

type Options = Partial<ServeOptions<object, unknown>>;

export interface RpcPool<H> {
  readonly pool: Pool<H>;
  readonly registrars: string[];
  readonly logged: ReturnType<typeof recordingLog>['logged'];
  readonly newClient: (options?: ConnectOptions) => Pool<H>;
  /** Starts a server of these handlers, and aborts the one before it. */
  readonly deploy: (handlers: object) => Promise<void>;
}

/** A registrar, a server of all methods and a client of `rserpool/rpc`, which the end of the test stops. */
export async function rpcPool<H extends object>(handlers: H, options: Options = {}): Promise<RpcPool<H>> {
  const registrars = [(await startRegistrar({ timers: {} })).asapAddress];
  const { log, logged } = recordingLog();
  let server: PoolElement | undefined;
  const deploy = async (next: object): Promise<void> => {
    const owner = typeof next === 'function' ? (next.prototype as object) : next;
    const methods = Object.getOwnPropertyNames(owner).filter((name) => name !== 'constructor');
    const previous = server;
    server = await serve<object>('Pool', next, { methods, key, registrars, log, ...options });
    await previous?.abort();
  };
  onTestFinished(() => server?.abort());
  const newClient = (more?: ConnectOptions): Pool<H> => {
    const client = connect<H>('Pool', {
      registrars,
      log: silent,
      timeoutMs: 60_000,
      silenceTimeoutMs: 60_000,
      ...more,
    });
    onTestFinished(() => client.close());
    return client;
  };
  await deploy(handlers);
  return { pool: newClient(), registrars, logged, newClient, deploy };
}

/** Like the classes of decimal.js and Prisma, which `JSON.stringify` turns into strings. */
export class Decimal {
  digits = '850';

  toJSON(): string {
    return this.digits;
  }
}

class Row {
  cents = 850;
}
class Rows extends Array<number> {}

/** Values that the released entry points send as something else, and the words of their rejection. */
export const notPlain: [name: string, make: () => unknown, reason: string][] = [
  ['a Decimal', () => new Decimal(), 'an instance of Decimal'],
  ['a nested Decimal', () => ({ lines: new Map([['tea', [new Decimal()]]]) }), 'an instance of Decimal'],
  ['a URL', () => new URL('http://localhost/'), 'an instance of URL'],
  ['an instance without methods', () => new Row(), 'an instance of Row'],
  ['a subclass of Array', () => Rows.of(1), 'an instance of Rows'],
  ['an array with a property', () => Object.assign([1], { total: 1 }), 'a property added to Array'],
  ['an own toJSON', () => ({ toJSON: () => '850' }), 'toJSON'],
  ['a hidden toJSON', () => Object.defineProperty({}, 'toJSON', { value: () => '850' }), 'toJSON'],
];
