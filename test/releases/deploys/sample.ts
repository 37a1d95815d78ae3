// A sample of the generated programs, with the releases before 0.7.0 on which each is right. `main.ts` compares all of them.
import { describe, test, vi } from 'vitest';
import { programs } from './programs.ts';
import { runProgram } from './run-program.ts';
import type { Library } from './run-program.ts';

// In these, no result depends on a race with a timeout.
const sample = [
  ['job-with-progress/resend/close-on-drain/short', ['0.5.0']],
  ['collector/default/close-on-drain/stuck', ['0.5.0']],
  ['collector/failover-listener/close-on-drain/stuck', ['0.5.0', '0.6.0']],
  ['collector-with-login/resend/close-on-drain/stuck-in-first', ['0.5.0', '0.6.0']],
  ['saves-then-stores/resend/close-on-drain/stuck', ['0.6.0']],
  ['accepts-then-acknowledges/resend/close-on-drain/short', ['0.6.0']],
  ['acknowledges-then-saves/resend/close-on-drain/short', []],
  ['replies/default/crash/short', ['0.5.0', '0.6.0']],
  ['stores-then-saves/resend/save-on-drain/stuck', []],
  ['stores-then-saves/disconnect-listener/close-on-drain/stuck-in-last', []],
] as const;

/** @param libraries by their versions; this tree's is `today` */
export function testSample(libraries: Readonly<Record<string, Library>>): void {
  vi.setConfig({ maxConcurrency: 12 }); // they mostly wait
  describe.concurrent.each(sample)('%s', (name, rightReleases: readonly string[]) => {
    const program = programs.find((each) => each.name === name);
    if (program === undefined) throw new Error(`There is no program ${name}.`);

    test.for(Object.entries(libraries))('on %s', async ([version, library], { expect }) => {
      const faults = await runProgram(program, { client: library, server: library, transport: 'tcp' });
      expect(faults.length === 0, faults.join()).toBe([...rightReleases, 'today'].includes(version));
    });
  });
}
