// The folders `files` hold what each release wrote or read. They are never rewritten.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SealedCookies } from '@rserpool/pool-engine';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import type { Release } from '@rserpool/testkit/releases';
import { poolHandle, textBytes } from '@rserpool/wire';
import { splitLines } from '@rserpool/runtime/text';
import { parseConversation, runConversation } from '@rserpool/virtual-network';
import { nodeCookieCrypto } from 'rserpool';
import { afterEach, describe, expect, test } from 'vitest';
import { CliProcess, startRegistrar } from '@rserpool/testkit/cli-process';
import { RunStore } from '../../packages/simulator/src/campaign/run-store.ts';
import { cleanUp, current, project, readFixture, unpack } from './project.ts';

afterEach(cleanUp);

const keys = new Map([[7, new Uint8Array(32).fill(7)]]);
const seal = new SealedCookies({ crypto: nodeCookieCrypto, keys, sealingKeyId: 7, wallClockMs: Date.now });
const open = (base64 = '') => seal.open(new Uint8Array(Buffer.from(base64, 'base64')), poolHandle('Pool'));
const textsIn = (release: Release, file: string) => readFixture(release, file) as Record<string, string>;

describe.each(['98d3a0a', '6cb51ea1'] as const)('cookies of %s open', (release) => {
  test.each(Object.entries(textsIn(release, 'cookies.json')))('%s', (form, base64) => {
    const isJoined = form.startsWith('joined');
    expect(open(base64)).toMatchObject({
      ok: true,
      state: textBytes('the state'),
      ...(isJoined && { change: textBytes('the change') }),
      origin: { sessionId: 2n ** 63n + 5n, sequence: isJoined ? 4 : 3, issuedAtMs: 1.79e12 },
    });
  });
});

test.each([
  ['whole', 3, 'account', 'title', 'start'],
  ['filled in', 3, 'account', 'title', 'middle'],
  ['new private part', 4, 'other', 'title', 'start'],
  ['new immutable part', 4, 'account', 'sequel', 'end'],
])('cookies in parts of 1cb8fd47 open: %s', (form, sequence, secret, signed, free) => {
  expect(open(textsIn('1cb8fd47', 'cookies-in-parts.json')[form])).toMatchObject({
    ok: true,
    parts: { private: textBytes(secret), immutable: textBytes(signed), public: textBytes(free) },
    origin: { sessionId: 2n ** 63n + 5n, sequence, issuedAtMs: 1.79e12 },
  });
});

test.each(['1cb8fd47', '61c7fb14', '9547608f'])(
  'a store of runs of %s keeps its results when runs are added',
  async (release) => {
    const folder = project(current, `${release}/files`);
    const path = join(folder, 'runs.jsonl');
    const text = readFileSync(path, 'utf8');
    const study = 'sim run --vary policy=random --set measuredMs=10000 --repetitions 1 --workers 1 --output';
    const { code, stderr } = await new CliProcess([...study.split(' '), folder]).end();
    expect(code, stderr).toBe(0);
    const lines = readFileSync(path, 'utf8').split(/(?<=\n)/);
    expect([lines.length, lines.slice(0, 2).join('')]).toEqual([3, text]);
    const store = new RunStore(path);
    for (const { key, results } of lines.map((line) => JSON.parse(line) as { key: string; results: object }))
      expect(store.get(key)).toEqual(results);
  },
);

// Each of these has the scenario files that were new or different in that release.
test.each([
  ['98d3a0a', 62],
  ['6cb51ea1', 19],
  ['61c7fb14', 3],
] as const)('the scenario files of %s are understood', (release, count) => {
  const files = Object.entries(textsIn(release, 'scenarios.json'));
  expect(files).toHaveLength(count);
  for (const [name, text] of files)
    expect(parseConversation(splitLines(text), name).steps, name).not.toEqual([]);
});

test.each(Object.entries(textsIn('61c7fb14', 'scenarios.json')))('%s of 61c7fb14 holds', (name, text) => {
  expect(runConversation(parseConversation(splitLines(text), name)).failures).toEqual([]);
});

const onLinux = describe.skipIf(lacks(missingLinux('env --chdir')));

onLinux('the command', () => {
  test('reads the configuration, keys and variables of 98d3a0a', async () => {
    const within = ['env', '--chdir', project(current, '98d3a0a/files')];
    const registrar = new CliProcess(['registrar', '--config', 'registrar.yaml'], { within });
    const { asap, enrp } = await registrar.event('ready');
    const variables = ['RSERPOOL_CONFIG=serve.json', `RSERPOOL_REGISTRAR=${String(asap)}`];
    await new CliProcess(['serve', 'ping-pong'], { within: [...within, ...variables] }).event('ready');
    const dump = new CliProcess(['dump', '--json', String(enrp)], {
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
    expect(read('report.html')).toMatch(/Changed here: measuredMs=120000.*<tr><th>LU<td>1\.55 /s);
    expect(read('planetlab.tsv')).toBe(table);
    await new CliProcess([...report, '--quick', '--set', 'measuredMs=30000']).end();
    expect(read('planetlab.tsv.old')).toBe(table);
  });

  const proxyLogs = 'envoy-1 envoy-2 envoy-3 traefik-4 traefik-5 caddy-6 caddy-7 alb-8'.split(' ');

  test.each([
    ...['access.jsonl', 'sizes.csv', 'durations.csv'].map((workload) => [workload, '2e7a7749', '']),
    ...proxyLogs.map((name) => [`${name}.txt`, 'a936db05', ` --log-format ${name.replace(/-\d/, '')}`]),
  ])('replays %s as %s did', async (workload, release, format) => {
    const folder = project(current, `${release}/files`);
    const rows = (file: string): object[] => {
      const lines = readFileSync(join(folder, file), 'utf8').match(/^[^#\n].*/gm) ?? [];
      const [names = [], ...cells] = lines.map((line) => line.split('\t'));
      return cells.map((row) => Object.fromEntries(names.map((name, column) => [name, row[column]])));
    };
    const study = `sim run --workload ${workload}${format} --vary elements=1,2 --repetitions 1 --workers 1 --output .`;
    const { code, stderr } = await new CliProcess(study.split(' '), {
      within: ['env', '--chdir', folder],
    }).end();
    expect(code, stderr).toBe(0);
    expect(rows('study.tsv')).toMatchObject(rows(`${workload}.tsv`));
  });
});

onLinux('run', () => {
  test.each(['2e7a7749', '61c7fb14', '9547608f'])(
    'continues a job log of %s with the failed job and the changed input',
    async (release) => {
      const folder = project(current, `${release}/files`);
      const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
      const log = read('sweep.joblog');
      writeFileSync(join(folder, 'c.txt'), 'changed\n');
      const { asap } = await startRegistrar();
      const within = ['env', '--chdir', folder, `RSERPOOL_REGISTRAR=${asap}`];
      await new CliProcess(['serve', 'scripting', '--json'], { within }).event('ready');
      const run = 'run -j 1 --joblog sweep.joblog --results sweep.csv --transfer-file {}'.split(' ');
      const job = ['cat {}; test {} != b.txt || test -n "$MENDED"', ':::', 'a.txt', 'b.txt', 'c.txt'];
      const { code, stderr } = await new CliProcess([...run, ...job], { within }).end();
      expect(code, stderr).toBe(1); // the second job fails again
      expect(read('sweep.joblog').replace(log, '').match(/^\d+/gm)).toEqual(['2', '3']);
      expect(read('sweep.csv').match(/(?<=\.txt,").*/g)).toEqual([
        'a.txt',
        'b.txt',
        'c.txt',
        'b.txt',
        'changed',
      ]);
    },
  );
});

onLinux('run, with a log that has no record of inputs,', () => {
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

  test('continues job logs of 1cb8fd47, and results in each form, with the job that had failed', async () => {
    const folder = project(current, '1cb8fd47/files');
    const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
    const rows = (file: string): string[] => read(file).split(/^(?=\d+[,\t]|\{)/m);
    const tree = unpack(join(folder, 'tree'));
    rmSync(join(folder, 'tree/size/-5/word/second/stdout')); // its job must write it again
    const { asap } = await startRegistrar();
    const within = ['env', '--chdir', folder, 'MENDED=1', `RSERPOOL_REGISTRAR=${asap}`];
    await new CliProcess(['serve', 'scripting', '--json'], { within }).event('ready');
    const job = 'echo {word}\ntest {word} != second || test -n "$MENDED"';
    const values = [':::', 'word', 'a/b, "c"', 'second', '=1', ':::', 'size', '-5'];
    const resume = async (results: string): Promise<void> => {
      const joblog = `${results}.joblog`;
      const log = rows(joblog);
      const options = ['--header', ':', '--results', results, '--joblog', joblog];
      const { code, stderr } = await new CliProcess(['run', ...options, job, ...values], { within }).end();
      expect(code, stderr).toBe(0);
      expect(rows(joblog)).toEqual([...log, expect.stringMatching(/^2\t.*\t0\t0\techo second\0test/)]);
    };
    const succeeded = (file: string): string[] => rows(file).filter((row) => !/^(2,|\{"Seq":2)/.test(row));
    const [csv, json] = [succeeded('table.csv'), succeeded('table.json')];

    await Promise.all(['table.csv', 'table.json', 'tree'].map(resume));
    expect([succeeded('table.csv'), succeeded('table.json')]).toEqual([csv, json]);
    expect(read('table.csv')).toMatch(/^2,.*,0,0,"echo second\n.*,second,-5,"second\n",$/m);
    expect(read('table.json')).toMatch(/^\{"Seq":2,.*"Exitval":0,.*"V":\["second","-5"\]/m);
    for (const [path, text] of Object.entries(tree)) expect(read(join('tree', path))).toBe(text);
  });
});
