import { CallClient, CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallService } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import { poolHandle as handleOf } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import { expect, it } from 'vitest';

const registrars = ['r'];

/** Servers that answer with their names. The policy 'priority' selects them in this order. */
function poolOf(policy: 'priority' | 'round-robin', ...names: string[]) {
  // As TCP, this network needs longer than the call's timeout to give up on a peer.
  const world = new PoolWorld({ seed: 1, network: { failureDetectionMs: 14_000, connectTimeoutMs: 60_000 } });
  world.startRegistrar('r', { registrarId: 1, peers: [] });
  for (const [index, name] of names.entries()) {
    const service: CallService = {
      methods: ['name'],
      hasMethod: () => true,
      newState: undefined,
      once: new Set(),
      run: (call) => {
        call.done(name);
        return { onCancel: () => undefined, onCredit: () => undefined, onPart: () => undefined };
      },
    };
    world.startElement(name, {
      ...{ pool: 'p', registrars, elementId: index + 1 },
      policy: policy === 'priority' ? { name: policy, priority: names.length - index } : { name: policy },
      service: ({ host, poolHandle }) => {
        const options = { host, service, digest: String, scheduler: new CallScheduler(host, {}) };
        return {
          sessionCount: 0,
          handOverAll: () => undefined,
          accept: (association) =>
            new ServedSession(
              association,
              { host, poolHandle, seal: plainCookies },
              (session) => new CallServer(session, options),
            ),
        };
      },
    });
  }
  const user = world.startUser('u', { registrars });
  const port = world.sessions.port(user.node);
  /** Servers that have missed a heartbeat, as a real transport would know. */
  const overdue = new Set<string>();
  const client = new CallClient({
    ...{ host: user.host, poolHandle: handleOf('p'), selector: user.engine, silenceTimeoutMs: 5_000 },
    connectElement: (remote, handler) =>
      Object.defineProperty(port.connect(remote, handler), 'isPeerOverdue', {
        get: () => overdue.has(world.nameOf(remote.addresses[0] ?? '')),
      }),
  });
  /** Makes calls at once. @returns who has answered them within the library's default timeout */
  const call = (count = 1): unknown[] => {
    const answers: unknown[] = [];
    for (let made = 0; made < count; made++)
      client.call({ method: 'name' }, { onEnd: (end) => answers.push('result' in end ? end.result : end) });
    world.clock.runFor(10_000);
    return answers.sort();
  };
  world.clock.runFor(3_000);
  return { world, call, overdue };
}

const ofOneMachine = ['a', 'b', 'c', 'd'];

it('a call outlives a silent machine with four servers, three of which it would have to connect to', () => {
  const { world, call } = poolOf('priority', ...ofOneMachine, 'other');
  expect(call()).toEqual(['a']);
  for (const name of ofOneMachine) world.cut(name, 'u');
  expect(call()).toEqual(['other']);
});

it('a call outlives a silent machine with four servers that the client is connected to', () => {
  const { world, call, overdue } = poolOf('round-robin', ...ofOneMachine, 'other');
  expect(call(5)).toEqual([...ofOneMachine, 'other']);
  for (const name of ofOneMachine) {
    world.cut(name, 'u');
    overdue.add(name);
  }
  expect(call()).toEqual(['other']);
});

it('a call waits for a server that is slow to greet, if it is the only one left', () => {
  const { world, call } = poolOf('priority', 'a', 'far');
  expect(call()).toEqual(['a']);
  world.setLink('far', 'u', { delay: { kind: 'constant', delayMs: 400 } });
  world.cut('a', 'u');
  expect(call()).toEqual(['far']);
});

it('a call takes an overdue server, if it is the only one left', () => {
  const { world, call, overdue } = poolOf('round-robin', 'a', 'busy');
  expect(call(2)).toEqual(['a', 'busy']);
  world.cut('a', 'u');
  overdue.add('busy');
  expect(call(2)).toEqual(['busy', 'busy']);
});

it('a call returns to a server that has greeted meanwhile, if all are slow to greet', () => {
  const far = Array.from({ length: 8 }, (_, index) => `far${index}`);
  const { world, call } = poolOf('priority', 'a', ...far);
  expect(call()).toEqual(['a']);
  for (const name of far) world.setLink(name, 'u', { delay: { kind: 'constant', delayMs: 400 } });
  world.cut('a', 'u');
  expect(call()).toEqual(['far0']);
});

it('a call returns to a server that was slow to greet, if the last one is silent', () => {
  const { world, call } = poolOf('priority', 'a', 'far', 'b');
  expect(call()).toEqual(['a']);
  world.setLink('far', 'u', { delay: { kind: 'constant', delayMs: 300 } });
  for (const name of ['a', 'b']) world.cut(name, 'u');
  expect(call()).toEqual(['far']);
});
