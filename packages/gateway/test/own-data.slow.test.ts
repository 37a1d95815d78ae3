// A process with a heap of 256 MB keeps 150 MB of its own, and gets more concurrent inputs than a memory budget holds.
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { fileURLToPath } from 'node:url';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { requestType } from '@rserpool/rpc/internal';
import { connect } from 'rserpool/rpc';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { host, startRegistrar } from './pools.ts';
import { times } from './small-heap.ts';

interface Imports {
  gather(input: object): string;
}

const smallHeap = ['--max-old-space-size=256', '--max-semi-space-size=16'];
const patient = { timeoutMs: 300_000, silenceTimeoutMs: 300_000 };
const callers = 24;
const input = { callers, rows: times(8_000, (id) => ({ id, a: 1, b: 2, c: 3, d: 4 })) };

afterEach(endAll);

async function startApp(flags: readonly string[], place: string, budget: string) {
  const { asapAddress } = await startRegistrar();
  const program = fileURLToPath(new URL('processes/half-full-app.mjs', import.meta.url));
  const child = new Subprocess([process.execPath, ...flags, program, asapAddress, place, budget], {
    name: 'app',
  });
  onTestFinished(() => child.kill('SIGKILL'));
  return { asapAddress, port: await child.stdout.take() };
}

/** The calls end only together, so the first outcome tells whether all were admitted. */
const firstOutcome = (call: () => Promise<string>): Promise<string> =>
  Promise.race(times(callers, () => call().catch((error: unknown) => (error as { code: string }).code)));

describe.each([
  { place: 'buffer', budget: 'on', outcome: 'served' },
  { place: 'heap', budget: 'on', outcome: 'overloaded' },
  { place: 'heap', budget: 'off', outcome: 'served' },
])(
  'with own data in the $place, and the budget $budget, calls are $outcome',
  ({ place, budget, outcome }) => {
    test('by serve', async () => {
      const { asapAddress } = await startApp(smallHeap, place, budget);
      const imports = connect<Imports>('imports', {
        ...patient,
        registrars: [asapAddress],
        transport: 'tcp',
      });
      const left = new AbortController();
      setMaxListeners(0, left.signal);
      expect(await firstOutcome(() => imports.gather(input, { signal: left.signal }))).toBe(outcome);
      left.abort();
      await imports.close();
    });

    test('by handler', async () => {
      const { port } = await startApp(smallHeap, place, budget);
      const text = JSON.stringify({ callers, text: 'x'.repeat(9e5) });
      // The browser client would retry a rejection.
      const post = async (): Promise<string> => {
        const body = JSON.stringify({ id: randomUUID(), run: randomUUID(), tries: 0, input: text });
        const headers = { 'content-type': requestType };
        const frames = await (
          await fetch(`http://${host}:${port}/gather`, { method: 'POST', headers, body })
        ).text();
        return /served|overloaded/.exec(frames)?.[0] ?? frames;
      };
      expect(await firstOutcome(post)).toBe(outcome);
    });

    test('by a gateway', async () => {
      const { asapAddress } = await startApp([], 'buffer', 'on');
      const value = place === 'heap' ? 'new Array(2**17).fill(0.5)' : 'Buffer.alloc(2**20)';
      const ownData = encodeURIComponent(`globalThis.ownData = Array.from({ length: 150 }, () => ${value})`);
      const words = `gateway imports --listen ${host}:0 --json --transport tcp --registrar ${asapAddress} --timeout 5m`;
      const gateway = new CliProcess(
        [...words.split(' '), ...(budget === 'off' ? ['--no-memory-budget'] : [])],
        {
          within: ['env', `NODE_OPTIONS=${smallHeap.join(' ')} --import=data:text/javascript,${ownData}`],
        },
      );
      const { address } = await gateway.event('ready');
      const post = async (): Promise<string> => {
        const response = await fetch(`http://${String(address)}/v1/pools/imports/gather`, {
          method: 'POST',
          body: JSON.stringify(input),
        });
        const answer = (await response.json()) as string | { error: { code: string } };
        return typeof answer === 'string' ? answer : answer.error.code;
      };
      expect(await firstOutcome(post)).toBe(outcome);
    });
  },
);
