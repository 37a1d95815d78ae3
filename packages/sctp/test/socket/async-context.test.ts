import { AsyncLocalStorage } from 'node:async_hooks';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { NodeHost, SctpSocket } from '../../src/index.ts';
import type { SocketAssociation } from '../../src/index.ts';

const login = new AsyncLocalStorage<string>();
afterEach(() => login.disable());

async function bind(): Promise<SctpSocket> {
  const socket = await SctpSocket.bind({ addresses: ['127.0.0.1'], udpPort: 0 });
  onTestFinished(() => socket.abort());
  return socket;
}

function loginAtEnd(association: SocketAssociation): Promise<string | undefined> {
  return new Promise((resolve) => {
    association.once('end', () => {
      resolve(login.getStore());
      login.enterWith('must not reach another listener');
    });
  });
}

test('listeners of an association run in the context of connect or bind', async () => {
  const shared = await login.run('first user', bind);
  const logins = [];
  for (const user of ['anna', 'ben']) {
    const server = await login.run('startup', bind);
    const peer = { addresses: ['127.0.0.1'], port: server.port, udpPort: server.udpPort } as const;
    const opened = await login.run(user, () => shared.connect(peer));
    const accepted = await server[Symbol.asyncIterator]().next();
    if (accepted.done === true) expect.unreachable();
    logins.push(loginAtEnd(opened), loginAtEnd(accepted.value));
  }
  await login.run('admin', () => shared.close());
  expect(await Promise.all(logins)).toEqual(['anna', 'startup', 'ben', 'startup']);
});

test.each([0, 1])('timers of %i ms run in the context in which their host was created', async (delayMs) => {
  const logins = ['one', 'two'].map((name) => {
    const host = login.run(name, () => new NodeHost());
    return new Promise((resolve) => {
      login.run('request', () => host.setTimer(delayMs, () => resolve(login.getStore())));
    });
  });
  expect(await Promise.all(logins)).toEqual(['one', 'two']);
});
