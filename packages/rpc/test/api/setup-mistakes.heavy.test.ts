import { randomUUID } from 'node:crypto';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { until } from '@rserpool/testkit/until';
import { z } from 'zod';
import { PoolUser, preSharedKeyTls } from '@rserpool/pool';
import { serve, silent } from '../../src/index.ts';
import type { Call, Log } from '../../src/index.ts';
import { testPool } from '../../src/testing.ts';
import { key, servedPool } from '../calls-world.ts';

afterEach(() => vi.unstubAllEnvs());

class Counter {
  count = 0;

  add(): number {
    return ++this.count;
  }
}
const options = { methods: ['add'], log: silent };

function warningLog(): { warnings: string[]; log: Log } {
  const warnings: string[] = [];
  const log: Log = (level, event, fields) => {
    if (level === 'warn') warnings.push(`${event}: ${String(fields?.['text'])}`);
  };
  return { warnings, log };
}

test('serve without options asks for the methods', async () => {
  await expect(serve('P', Counter, undefined as never)).rejects.toThrow("the option 'methods' is required");
});

test.each([
  ['keys/sever', "the credential folder 'keys/sever' does not exist"],
  [import.meta.dirname, 'has no file state.key'],
  [key, 'the credential folder does not exist'],
])('a credential without a state key is named as the cause (%#)', async (folder, text) => {
  vi.stubEnv('RSERPOOL_CREDENTIAL', folder);
  await expect(serve('P', Counter, options)).rejects.toThrow(text);
});

test.each([
  ['RSERPOOL_KEYS', 'RSERPOOL_KEY'],
  ['RSERPOOL_CREDENTIALS', 'RSERPOOL_CREDENTIAL'],
])('the error for a missing key names the misspelt variable %s', async (variable, meant) => {
  vi.stubEnv(variable, key);
  await expect(serve('P', Counter, options)).rejects.toThrow(
    `${variable} is ignored. Did you mean ${meant}?`,
  );
  await expect(serve('P', Counter, { ...options, environment: false })).rejects.toThrow('Make one with');
});

test('a process with TLS says that its registrar needs TLS too', async () => {
  const psk = Buffer.from(key, 'hex');
  const tls = preSharedKeyTls({ identity: 'test', key: psk, keyOf: () => psk });
  const network = { tls, transport: 'auto', registrars: ['127.0.0.1:1'] } as const;
  const starting = serve('P', Counter, { ...options, ...network, key, timeoutMs: 500 });
  await expect(starting).rejects.toThrow(
    'this process uses TLS, and cannot reach a registrar that runs without it',
  );
});

test('both sides advise connect to a message client at an RPC pool', async () => {
  const [server, client] = [warningLog(), warningLog()];
  const { registrars } = await servedPool(Counter, { log: server.log });
  await using user = new PoolUser({ registrars, log: client.log });
  await expect(user.openSession('Pool')).rejects.toThrow("If they serve RPC, use 'connect'");
  const session = await user.openSession('Pool', { commits: false });
  session.request('hello').catch(() => undefined);
  await until(() => client.warnings.some((text) => text.includes('rejected')));
  expect(server.warnings[0]).toContain("Use 'connect'");
  expect(client.warnings.at(-1)).toContain("if they serve RPC, use 'connect'");
  session.abort();
});

const otherKey = 'cd'.repeat(32);

test.each([
  ['another key', otherKey, 1],
  ['a rotation that skips a step', `${otherKey},${key}`, 1],
  ['the first step of a rotation', `${key},${otherKey}`, 0],
])('a client compares the state keys of its servers: %s', async (_, secondKey, count) => {
  class Who {
    name(_input: undefined, call: Call<string>): string {
      return call.context;
    }
  }
  const shared = { methods: ['name'], policy: { name: 'round-robin' }, log: silent } as const;
  const { registrars, newClient } = await servedPool(Who, { ...shared, context: 'first' });
  const second = await serve('Pool', Who, { ...shared, registrars, key: secondKey, context: 'second' });
  onTestFinished(() => second.abort());
  const { warnings, log } = warningLog();
  const client = newClient({ log });
  const met = new Set<string>();
  while (met.size < 2) met.add(await client.session().name());
  expect(warnings.filter((text) => text.startsWith('state keys differ'))).toHaveLength(count);
});

describe.each([false, true])('testPool with interruptSteps: %s', (interruptSteps) => {
  async function signUp(
    schema: (taken: Set<string>) => z.ZodType<string>,
    name?: string,
    suffix = (): string => '',
  ) {
    const taken = new Set<string>();
    class Account {
      name = '';

      async signUp(input: string, call: Call): Promise<string> {
        await call.step('insert', () => void taken.add(input));
        return (this.name = input + suffix());
      }
    }
    const inputs = { signUp: schema(taken) };
    await using pool = await testPool(Account, {
      methods: ['signUp'],
      inputs,
      schemaTypes: true,
      interruptSteps,
      log: silent,
    });
    return await pool.session().signUp(name);
  }

  test('names a schema with a random default', async () => {
    await expect(signUp(() => z.string().default(randomUUID))).rejects.toThrow(
      'the input schema is not deterministic',
    );
  });

  test('names a schema that rejects the replay', async () => {
    const call = signUp((taken) => z.string().refine((name) => !taken.has(name)), 'ada');
    await expect(call).rejects.toThrow('input schema is not deterministic: it accepted this input before');
  });

  test('does not blame a deterministic schema', async () => {
    await expect(signUp(() => z.string(), 'ada', randomUUID)).rejects.toThrow(
      'the handler is not deterministic',
    );
    await expect(signUp(() => z.string())).rejects.toThrow(/received undefined$/);
  });
});
