// Peers that speak only an earlier version of the format of calls. They are played by hand, with the messages that they send.
import { CallScheduler, CallServer, callMessage, readReply } from '@rserpool/rpc-engine';
import type { CallOutcome, CallReply, CallRequest, CallService } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import type { ServedSessionHandler } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import type { ServiceContext } from '@rserpool/virtual-network';
import { describe, expect, it } from 'vitest';
import { newCallClient } from '../../src/index.ts';

const registrars = ['r'];
const ignore = (): void => undefined;

type Server = (session: ServedSession, context: ServiceContext) => ServedSessionHandler;

/** Answers each call with 'done'. @param runs gets the method of each */
function currentServer(runs: string[] = []): Server {
  const service: CallService = {
    methods: ['work'],
    hasMethod: () => true,
    newState: undefined,
    once: new Set(),
    run: (call) => {
      runs.push(call.method);
      call.done('done');
      return { onCancel: ignore, onCredit: ignore };
    },
  };
  return (session, { host }) =>
    new CallServer(session, { host, service, digest: String, scheduler: new CallScheduler(host) });
}

/** @param requests gets the text of each */
function outdatedServer(requests: string[] = []): Server {
  const greeting: CallReply = { type: 'welcome', version: 5, methods: ['work'], keys: [] };
  return (session) => ({
    ...{ onState: ignore, onStateRefused: ignore, onWritable: ignore, onDown: ignore },
    onMessage({ data }) {
      const text = new TextDecoder().decode(data);
      requests.push(text);
      if (text.includes('"hello"')) session.send(callMessage(greeting));
    },
  });
}

function poolOf(...servers: Server[]) {
  const world = new PoolWorld({ seed: 1 });
  world.startRegistrar('r', { registrarId: 1, peers: [] });
  for (const [index, server] of servers.entries())
    world.startElement(`e${index}`, {
      ...{ pool: 'p', registrars, elementId: index + 1 },
      service: (context) => ({
        sessionCount: 0,
        handOverAll: ignore,
        accept: (association) =>
          new ServedSession(
            association,
            { host: context.host, poolHandle: context.poolHandle, seal: plainCookies },
            (session) => server(session, context),
          ),
      }),
    });
  const user = world.startUser('u', { registrars });
  world.clock.runFor(3_000);
  const logged = (event: string): unknown[] =>
    world.network.logEntries.filter((entry) => entry.event === event).map(({ fields }) => fields['text']);
  return { world, user, logged };
}

describe('a server of an earlier version', () => {
  it.each(['a session', 'no session'])('fails a call of %s at once', (kind) => {
    const { world, user, logged } = poolOf(outdatedServer(), outdatedServer());
    const client = newCallClient(user, 'p', { silenceTimeoutMs: 5_000 });
    const caller = kind === 'a session' ? client.session() : client;
    const ends: CallOutcome[] = [];
    for (let calls = 1; calls <= 3; calls++) {
      caller.call({ method: 'work' }, { onEnd: (end) => ends.push(end) });
      world.clock.runFor(300);
      expect(ends).toHaveLength(calls);
    }
    const message = 'work: the servers are too old for this client. Upgrade them.';
    for (const end of ends)
      expect(end).toMatchObject({ failure: { code: 'old-server', message }, done: false });
    expect(logged('old server')).toContain(
      'a server speaks version 5 of the format of calls, and this client version 6, so it gets no calls. Upgrade the server.',
    );
  });

  it('gets no call, and costs none, beside a current server', () => {
    const requests: string[] = [];
    const { world, user } = poolOf(outdatedServer(requests), currentServer());
    const client = newCallClient(user, 'p', { silenceTimeoutMs: 5_000 });
    const results: unknown[] = [];
    for (let calls = 0; calls < 40; calls++) {
      client.call({ method: 'work' }, { onEnd: (end) => results.push('result' in end ? end.result : end) });
      world.clock.runFor(200);
    }
    expect(results).toEqual(Array.from({ length: 40 }, () => 'done'));
    expect(requests.length).toBeGreaterThan(0);
    expect(requests.filter((text) => text.includes('work"') || !text.startsWith('{'))).toEqual([]);
  });
});

describe('a client', () => {
  const hello = { type: 'hello', session: 'name', workingMs: 1_000 } as const;
  const call = { type: 'call', id: 3, method: 'work', attempt: 1, received: 0, taken: 0 } as const;

  function send(...requests: CallRequest[]) {
    const runs: string[] = [];
    const replies: unknown[] = [];
    const { world, user, logged } = poolOf(currentServer(runs));
    user.engine.select(poolHandle('p'), (selected) => {
      const remote = selected.ok ? selected.element.userTransport : undefined;
      if (remote?.protocol !== 'sctp') throw new Error('expected a server');
      const association = user.newConnector()(remote, {
        ...{ onWritable: ignore, onDown: ignore },
        onUp() {
          for (const request of requests) association.send(callMessage(request));
        },
        onMessage(message) {
          const reply = readReply(message);
          if (reply !== undefined) replies.push({ ...reply.head, value: reply.value });
        },
      });
    });
    world.clock.runFor(300);
    return { runs, replies, warnings: logged('old client') };
  }

  it('of an earlier version is rejected', () => {
    expect(send({ ...hello, version: 5 }, call)).toEqual({
      runs: [],
      replies: [],
      warnings: [
        'a client speaks version 5 of the format of calls, and this server version 6, so it is rejected. Upgrade the client.',
      ],
    });
  });

  it.each([
    ['the fewest fields', [{ ...hello, version: 6 }]],
    [
      'the messages of 1.0.0',
      [
        { ...hello, version: 6, hasState: false, state: 0 },
        { ...call, id: 0, method: '' },
      ],
    ],
  ] as const)('that greets with %s gets a welcome and its result', (_, greeting) => {
    expect(send(...greeting, call).replies).toMatchObject([
      { type: 'welcome', version: 6, hasNames: true },
      { type: 'result', id: 3, value: 'done' },
    ]);
  });
});
