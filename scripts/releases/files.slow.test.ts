// The folders `files` hold what each release wrote or read. They are never rewritten.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SealedCookies } from '@rserpool/core';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import { poolHandle, textBytes } from '@rserpool/wire';
import { nodeCookieCrypto } from 'rserpool';
import { afterEach, describe, expect, test } from 'vitest';
import { CliProcess, endAll, startRegistrar } from '../../packages/cli/test/cli-process.ts';
import { current, project } from './project.ts';

const first = await builtRelease('98d3a0a');

afterEach(endAll);

describe.each(releases)('cookies of %s open', (release) => {
  const text = readFileSync(new URL(`${release}/files/cookies.json`, import.meta.url), 'utf8');
  const keys = new Map([[7, new Uint8Array(32).fill(7)]]);
  const seal = new SealedCookies({ crypto: nodeCookieCrypto, keys, sealingKeyId: 7, wallClockMs: Date.now });

  test.each(Object.entries(JSON.parse(text) as Record<string, string>))('%s', (form, base64) => {
    const isJoined = form.startsWith('joined');
    expect(seal.open(new Uint8Array(Buffer.from(base64, 'base64')), poolHandle('Pool'))).toMatchObject({
      ok: true,
      state: textBytes('the state'),
      ...(isJoined && { change: textBytes('the change') }),
      origin: { sessionId: 2n ** 63n + 5n, sequence: isJoined ? 4 : 3, issuedAtMs: 1.79e12 },
    });
  });
});

describe.skipIf(lacks(missingLinux('env --chdir')))('the command', () => {
  test.each([
    ['then', first],
    ['now', current],
  ])('reads the configuration, keys and variables of 98d3a0a: %s', async (_, { command: program }) => {
    const within = ['env', '--chdir', project(current, '98d3a0a/files')];
    const registrar = new CliProcess(['registrar', '--config', 'registrar.yaml'], { program, within });
    const { asap, enrp } = await registrar.event('ready');
    const variables = ['RSERPOOL_CONFIG=serve.json', `RSERPOOL_REGISTRAR=${String(asap)}`];
    await new CliProcess(['serve', 'ping-pong'], { program, within: [...within, ...variables] }).event(
      'ready',
    );
    const dump = new CliProcess(['dump', '--json', String(enrp)], {
      program,
      within: [...within, 'RSERPOOL_TLS_PSK_FILE=tls-keys.txt'],
    });
    const element = {
      elementId: 225,
      homeRegistrarId: 161,
      policy: { name: 'weighted-round-robin', weight: 3 },
    };
    expect(JSON.parse((await dump.end()).stdout)).toMatchObject({ pools: [{ elements: [element] }] });
  });

  test('makes a report from a simulator table of 6cb51ea1, and keeps the table when it runs anew', async () => {
    const folder = project(current, '6cb51ea1/files');
    const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
    const table = read('planetlab.tsv');
    const report = ['sim', 'report', 'planetlab', '--output', folder];
    expect(await new CliProcess(report).end()).toMatchObject({ code: 0, stderr: '' });
    expect(read('report.html')).toMatch(/Changed here: measuredMs=120000.*<tr><th>0<td>1\.55 /s);
    expect(read('planetlab.tsv')).toBe(table);
    await new CliProcess([...report, '--quick', '--set', 'measuredMs=30000']).end();
    expect(read('planetlab.tsv.old')).toBe(table);
  });

  test('continues the job log and the results of 6cb51ea1 with the job that had failed', async () => {
    const folder = project(current, '6cb51ea1/files');
    const rows = (file: string): string[] =>
      readFileSync(join(folder, file), 'utf8')
        .split(/^(?=\d+[,\t])/m)
        .slice(1);
    const [log, results] = [rows('joblog.tsv'), rows('results.csv')];
    const { asap } = await startRegistrar();
    const within = ['env', '--chdir', folder, 'MENDED=1', `RSERPOOL_REGISTRAR=${asap}`];
    await new CliProcess(['serve', 'scripting', '--json'], { within }).event('ready');
    const job = [
      'echo {}; test {} != second || test -n "$MENDED"',
      ':::',
      'first',
      'second',
      'third, "quoted"',
    ];
    const { code, stderr } = await new CliProcess(['run', '--config', 'run.yaml', ...job], { within }).end();
    expect(code, stderr).toBe(0);
    expect(rows('joblog.tsv')).toEqual([...log, expect.stringMatching(/^2\t.*\t0\t0\techo second/)]);
    expect(rows('results.csv')).toEqual(
      expect.arrayContaining([results[0], results[2], expect.stringMatching(/^2,.*,0,0,"echo second/)]),
    );
  });
});
