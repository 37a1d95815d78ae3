import { expect, onTestFinished, test, vi } from 'vitest';
import { UdpLink } from '../../../sctp/src/link/udp-link.ts';
import { Registrar, connect, serve, silent } from '../../src/index.ts';

/** @returns how many sides of all connections are idle, during a call and after it */
async function idleSidesWith(once: readonly 'idleSides'[]): Promise<number[]> {
  const watch = vi.spyOn(UdpLink.prototype, 'watch');
  onTestFinished(() => watch.mockRestore());
  const idleSides = (): number => watch.mock.calls.filter(([, , , isIdle]) => isIdle?.()).length;
  const registrar = await Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    transport: 'sctp-udp',
  });
  const options = { registrars: [registrar.asapAddress], log: silent, transport: 'sctp-udp' } as const;
  const handlers = { idleSides };
  const server = await serve('idle', handlers, { ...options, signals: false, once, methods: ['idleSides'] });
  const client = connect<typeof handlers>('idle', options);
  onTestFinished(async () => {
    await client.close();
    await server.deregister();
    await registrar.stop();
  });
  return [await client.idleSides(), idleSides()];
}

/** Both sides of the connection between the client and its registrar. Those between the server and its registrar are never idle. */
const ofRegistrar = 2;

test('SCTP learns that both sides of a connection are idle unless a call is open', async () => {
  expect(await idleSidesWith([])).toEqual([ofRegistrar, ofRegistrar + 2]);
});

test('a client keeps watching a server with a `once` method, whose call would fail if it were the one to find the server dead', async () => {
  expect(await idleSidesWith(['idleSides'])).toEqual([ofRegistrar, ofRegistrar + 1]);
});
