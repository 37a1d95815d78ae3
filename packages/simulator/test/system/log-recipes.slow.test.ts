// Runs the manual's recipes for other proxies' logs as they are printed.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { manual, proxyLines, proxyLogOf } from '../proxy-logs.ts';
import { scratchFolder } from '../workload-file.ts';

const { folder } = scratchFolder();
const command = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));
const scripts = Array.from(manual.matchAll(/```sh\n([^`]*)```/g), ([, script = '']) => script);
const oneOfEach = proxyLines.filter(({ recipe }, index) => recipe !== proxyLines[index - 1]?.recipe);

test.each(oneOfEach)(
  'the recipe $recipe prints a prediction beside the recorded times',
  async ({ recipe, lineOf }) => {
    const log = proxyLogOf(lineOf);
    if (recipe === 'alb') {
      mkdirSync(join(folder, 'alb'));
      for (const [index, line] of log.split(/^/m).entries())
        writeFileSync(join(folder, `alb/${index}.log.gz`), gzipSync(line));
    } else writeFileSync(join(folder, `${recipe}.log`), log);
    const script = scripts.find((each) => each.includes(`--log-format ${recipe}`));
    const npx = `npx() { shift; '${process.execPath}' '${command}' "$@"; }`;
    const { stdout } = await promisify(execFile)('sh', ['-ec', `${npx}\n${script}`], { cwd: folder });
    // The failed request arrives again, with the size of one of the other two.
    expect(stdout).toMatch(/^round-robin +2 +0\.0(667|833) /m);
    expect(stdout).toMatch(/^\(recorded\) +0\.0750 +0\.0500 +0\.100 +33\.3/m);
  },
  120_000,
);
