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
const advice = 'Upgrade every process to rserpool 0.8.0 first, and remove any compatibility setting.';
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

/** Greets as a server of that version does. @param requests gets the text of each */
function outdatedServer(version: number, requests: string[] = []): Server {
  const greeting: CallReply =
    version === 1
      ? { type: 'error', id: 0, state: 0 }
      : { type: 'welcome', version, methods: ['work'], keys: [] };
  return (session) => ({
    ...{ onState: ignore, onStateRefused: ignore, onWritable: ignore, onDown: ignore },
    onMessage({ data }) {
      const text = new TextDecoder().decode(data);
      requests.push(text);
      if (text.includes(version === 1 ? '"id":0' : '"hello"')) session.send(callMessage(greeting));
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

describe.each([1, 2, 5])('a server of version %i', (version) => {
  it.each(['a session', 'no session'])('fails a call of %s at once, with the upgrade step', (kind) => {
    const { world, user, logged } = poolOf(outdatedServer(version), outdatedServer(version));
    const client = newCallClient(user, 'p', { silenceTimeoutMs: 5_000 });
    const caller = kind === 'a session' ? client.session() : client;
    const ends: CallOutcome[] = [];
    for (let calls = 1; calls <= 3; calls++) {
      caller.call({ method: 'work' }, { onEnd: (end) => ends.push(end) });
      world.clock.runFor(300);
      expect(ends).toHaveLength(calls);
    }
    const message = `work: the servers are too old for this client. ${advice}`;
    for (const end of ends)
      expect(end).toMatchObject({ failure: { code: 'old-server', message }, done: false });
    expect(logged('old server')).toContain(
      `a server speaks version ${version} of the format of calls, so it gets no calls. ${advice}`,
    );
  });

  it('gets no call, and costs none, beside a current server', () => {
    const requests: string[] = [];
    const { world, user } = poolOf(outdatedServer(version, requests), currentServer());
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

describe('a client of an earlier version', () => {
  const hello = { type: 'hello', session: 'name', hasState: false, state: 0, workingMs: 1_000 } as const;
  const call = { type: 'call', id: 3, method: 'work', attempt: 1, received: 0, taken: 0 } as const;
  const reason = `this client is too old for the server. ${advice}`;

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

  it.each([2, 5])('is sent away with the upgrade step in version %i', (version) => {
    const { runs, replies, warnings } = send(
      { ...hello, version },
      { ...call, id: 0, method: '' },
      { type: 'open', session: 1 },
      { ...call, id: 2, session: 1 },
      call,
    );
    expect(replies).toMatchObject([
      { type: 'welcome', version },
      { type: 'away', id: 1, reason, begun: [] },
      { type: 'away', id: 3, reason, begun: [] },
    ]);
    expect(runs).toEqual([]);
    expect(warnings).toEqual([
      `a client speaks version ${version} of the format of calls, so its calls are rejected. ${advice}`,
    ]);
  });

  it('gets an error for the state that it holds in version 1', () => {
    const { runs, replies } = send({ ...hello, hasState: true, state: 7 }, call);
    expect(replies).toEqual([{ type: 'error', id: 3, state: 7, value: { code: 'failed', message: reason } }]);
    expect(runs).toEqual([]);
  });
});
