// `rserpool run` beside GNU parallel. PARALLEL_SEEDS=1000 tries more combinations of options.
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serveScripting } from '@rserpool/jobs';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { Registrar } from 'rserpool';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ExitCode } from '../../../cli/src/exit-code.ts';
import { linesIn, Workplace } from './beside-parallel.ts';

const lines = linesIn('lines.txt');
const refused = lines.filter((line) => line.startsWith('! ')).map((line) => line.slice(2));
const inputs = {
  list: 'one\ntwo words\nd/three.txt\n',
  numbers: '1\n2\n',
  commands: 'echo a; echo b\necho "$((1 + 2))"\n',
  'table.csv': 'beta,seed\n0.1,7\n0.2,8\n',
  'table.tsv': 'a\tb\n1 2\t3\n',
};
const root = mkdtempSync(join(tmpdir(), 'rserpool-parallel-'));
afterAll(() => rmSync(root, { recursive: true }));
let registrar: Registrar;

const [gnu, here] = [new Workplace(join(root, 'theirs'), inputs), new Workplace(join(root, 'ours'), inputs)];
const ours = (line: string): ReturnType<Workplace['ours']> =>
  here.ours(line, ['--registrar', registrar.asapAddress]);

/** A line whose command shows each argument that it gets. */
function drawnLine(seed: number): string {
  const bytes = [...createHash('sha256').update(String(seed)).digest()];
  const one = (...choices: string[]): string => choices[(bytes.pop() ?? 0) % choices.length] ?? '';
  const options = [
    one('-j1', '-j2', '-j3'),
    one('', '', '', '-n2', '-N2', '-N1', '-X', '-m', '--xargs', '-X -n2', '-m -N3'),
    one('', '', '', '-C ,', '--csv', '--header :'),
    one('', '', '--link', '-r', '--trim lr', '--skip-first-line'),
    // With several jobs at once, GNU parallel sometimes puts the number of another job into a tag.
    one('', '', '--tag', '--tagstring {1}-{/}', '-j1 --tagstring {1}-{#}', '-v'),
    one('', '', '', '-q'),
  ];
  const word = (): string =>
    one('', '', 'x', '{}', 'a{}b', '{.}', '{/}', '{//}', '{/.}.c', '{#}', '{1}', '{2}', '{-1}', '{1.}{}');
  const values = (): string =>
    one(' a b.c d/e.f', ` "it's" 'x y' '$z'`, ' 1,2 3,4', ' p q r s t', ': list', ': table.csv');
  const further = one('', '', `:::${values()}`, `:::${values().replace(' ', '+ ')}`);
  return `P -k ${options.join(' ')} printf %s, ${word()} ${word()} :::${values()} ${further}`.replace(
    / +/g,
    ' ',
  );
}

describe.skipIf(lacks(missingProgram('parallel')))('beside GNU parallel', () => {
  beforeAll(async () => {
    registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
    const element = await serveScripting({ registrars: [registrar.asapAddress], jobs: 3 });
    return async () => {
      await element.abort();
      await registrar.stop();
    };
  });

  test('at least 85 % of the lines are the same', () => {
    expect(lines.length).toBeGreaterThanOrEqual(150);
    expect(refused.length / lines.length).toBeLessThanOrEqual(0.15);
  });

  test.each(lines.filter((line) => !line.startsWith('! ')))('the same: %s', async (line) => {
    const [expected, { stderr, ...got }] = await Promise.all([gnu.theirs(line), ours(line)]);
    expect(got, stderr).toEqual(expected);
  });

  test.each(refused)('refused: %s', async (line) => {
    const { stderr, ...got } = await ours(line);
    expect(got).toEqual({ code: ExitCode.usage, stdout: '', files: inputs });
    expect(stderr).toMatch(/^(error|rserpool): /);
  });

  const seeds = Number(process.env['PARALLEL_SEEDS'] ?? 50);
  test('combinations of options do the same, or are refused', { timeout: seeds * 10_000 }, async () => {
    let same = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      const line = drawnLine(seed);
      const { stderr, ...got } = await ours(line);
      if (got.code === ExitCode.usage && got.stdout === '' && !stderr.includes('rserpool: job')) continue;
      expect.soft(got, line).toEqual(await gnu.theirs(line));
      same++;
    }
    expect(same / seeds).toBeGreaterThanOrEqual(0.85);
  });
});
