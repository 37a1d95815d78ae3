// The program whose named sessions are recorded. Its names, inputs and key must not change.
import { type Call, deleteSession, silent, type Store, type StoreEntry } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';

export interface Recording {
  /** The store while the call of `pay` is unfinished, and after its end. */
  readonly during: Record<string, StoreEntry>;
  readonly after: Record<string, StoreEntry>;
  readonly shipKey: string;
}

export const asAnn = { meta: { user: 'ann' } };
export const order = { sku: 'tea', at: new Date(0), note: 'x'.repeat(2_000) };
export const busyKeyCount = 130;

/** @param ship the function of the second step. It leaves the call unfinished by throwing. */
// oxlint-disable-next-line typescript/explicit-module-boundary-types -- its class is local
export function shopOn(
  entries: Record<string, StoreEntry>,
  charge: () => string,
  ship: (key: string) => void,
) {
  class Account {
    lines: unknown[] = [];
    add(line: unknown): void {
      this.lines.push(line);
    }
    async pay(_: typeof order, call: Call): Promise<string> {
      const receipt = await call.step('charge', charge);
      await call.step('ship', ({ key }) => ship(key), { keyTtlMs: Infinity }); // a recording gets old
      this.lines.push(receipt);
      return receipt;
    }
    read(): unknown[] {
      return this.lines;
    }
    forget(_: undefined, call: Call): void {
      deleteSession(call);
    }
  }
  const store: Store = {
    get: (name) => Promise.resolve(entries[name]),
    set(name, entry, expectedTag) {
      const isWritten = (entries[name]?.tag ?? '') === expectedTag;
      if (isWritten) entries[name] = entry;
      return Promise.resolve(isWritten);
    },
  };
  return testPool(Account, {
    methods: ['add', 'pay', 'read', 'forget'],
    key: '5c'.repeat(32),
    owner: (call) => call.meta['user'],
    log: silent,
    store,
  });
}
