import { Registrar, silent } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import { expect, onTestFinished, test } from 'vitest';
import { rpcLibraries } from './libraries.ts';
import type { RpcVersion } from './libraries.ts';

class Wallet {
  cents = 0;

  async topUp(cents: number, call: Call): Promise<number> {
    await call.step('charge', () => undefined);
    return (this.cents += cents);
  }
}

test.each(['today', '1.0.0'] as const)(
  "a server of 1.0.0 knows and adds to the finished keys of a session whose client is %s's",
  async (version) => {
    const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
    onTestFinished(() => registrar.stop());
    const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 60_000 };
    const serve = async (release: RpcVersion) => {
      const options = { ...network, key: '5e'.repeat(32), methods: ['topUp'] };
      const server = await rpcLibraries[release].serve<object>('wallets', Wallet, options);
      onTestFinished(() => server.abort());
      return server;
    };
    const client = rpcLibraries[version].connect<typeof Wallet>('wallets', network);
    onTestFinished(() => client.close());
    const wallet = client.session();

    const first = await serve('today');
    await wallet.topUp(100, { key: 'a' });
    const old = await serve('1.0.0');
    await first.abort();
    await expect(wallet.topUp(100, { key: 'a' })).rejects.toMatchObject({ code: 'duplicate-key' });
    expect(await wallet.topUp(1, { key: 'b' })).toBe(101);
    await serve('today');
    await old.abort();
    await expect(wallet.topUp(1, { key: 'b' })).rejects.toMatchObject({ code: 'duplicate-key' });
    await expect(wallet.topUp(100, { key: 'a' })).rejects.toMatchObject({ code: 'duplicate-key' });
  },
);
