import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const program = `
  import { AsyncLocalStorage } from 'node:async_hooks';
  import { AsyncContext } from '${new URL('../src/async-context.ts', import.meta.url).href}';
  const login = new AsyncLocalStorage();
  const context = login.run('startup', () => AsyncContext.capture());
  context.run(() => login.enterWith('anna'));
  process.stdout.write(context.run(() => login.getStore()));
`;

test.each([[[]], [['--no-async-context-frame']]])(
  'enterWith does not reach a later run, with the flags %j',
  (flags) => {
    const output = execFileSync(process.execPath, [...flags, '--input-type=module', '-e', program]);
    expect(String(output)).toBe('startup');
  },
);
