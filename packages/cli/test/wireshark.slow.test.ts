// What tshark makes of real captures with our profile. `rserpool decode` counts the same messages independently.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { runCli } from '@rserpool/testkit/cli-process';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-wireshark-'));
const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const rsplibCapture = pathOf('../../capture/test/rsplib-mixed/rsplib-mixed.pcapng.gz');
const broken = '_ws.malformed || _ws.lua.error || _ws.expert.severity == error';
const dissectors = {
  asap: 'asap',
  enrp: 'enrp',
  'ping-pong': 'pingpongprotocol',
  fractal: 'fractalgeneratorprotocol',
  calcapp: 'calcappprotocol',
  scripting: 'ssp',
  'component-status': 'componentstatusprotocol',
};

/** The values of fields in each packet. Fails if tshark complains, as it does about a file of the profile. */
async function packets(
  file: string,
  filter: string,
  fields: readonly string[],
  profile = ['-C', 'RSerPool'],
) {
  const args = [...profile, '-r', file, '--color', '-Y', filter, '-Tfields', '-Eaggregator=|'];
  const env = { ...process.env, WIRESHARK_CONFIG_DIR: folder };
  const { stdout, stderr } = await promisify(execFile)(
    'tshark',
    [...args, ...fields.flatMap((field) => ['-e', field])],
    { env, maxBuffer: 2 ** 28 },
  );
  expect(stderr.replace(/^Running as user.*\n/, '')).toBe('');
  const lines = stdout.split('\n').slice(0, -1);
  return lines.map((line) => line.split('\t').map((values) => values.split('|').filter(Boolean)));
}

/** All values of each field, outside the packets that ICMP quotes. */
async function valuesIn<Field extends string>(file: string, fields: readonly Field[]) {
  const rows = await packets(file, '!icmp && !icmpv6', fields);
  const columns = fields.map((field, at) => [field, rows.flatMap((row) => row[at] ?? [])]);
  return Object.fromEntries(columns) as Record<Field, string[]>;
}

/** Nothing is malformed, and both decoders find as many messages. @returns their numbers by protocol */
async function checkedCounts(file: string): Promise<Record<string, number>> {
  expect(await packets(file, broken, ['frame.number', '_ws.expert.message'])).toEqual([]);
  const types = await valuesIn(
    file,
    Object.values(dissectors).map((name) => `${name}.message_type`),
  );
  const lines = (await runCli(['decode', file])).stdout.split('\n');
  const counts: Record<string, number> = {};
  const decoded: Record<string, number> = {};
  for (const [protocol, name] of Object.entries(dissectors)) {
    counts[protocol] = types[`${name}.message_type`]?.length ?? 0;
    decoded[protocol] = lines.filter((line) => line.split(' ')[5] === protocol).length;
  }
  expect(counts).toEqual(decoded);
  return counts;
}

/** Captures on all interfaces of a new machine. */
async function captured(name: string, run: (machine: Machine) => Promise<void>): Promise<string> {
  const lan = new Lan();
  onTestFinished(() => lan.close());
  const machine = lan.machine(1);
  const file = join(folder, `${name}.pcapng`);
  const dumpcap = machine.start('sh', '-c', 'exec dumpcap -q -i any -B 64 -w - >"$0" 2>/dev/null', file);
  const ended = new Promise((resolve) => dumpcap.once('exit', resolve));
  const untilSeen = (mark: string): Promise<void> =>
    vi
      .waitUntil(
        () => {
          machine.exec('bash', '-c', `echo ${mark} >/dev/udp/127.0.0.1/9`);
          return existsSync(file) && readFileSync(file).includes(mark);
        },
        { timeout: 30_000, interval: 200 },
      )
      .then(() => undefined);
  await untilSeen('first-packet');
  await run(machine);
  await untilSeen('last-packet');
  dumpcap.kill();
  await ended;
  return file;
}

async function succeeds(process: CliProcess): Promise<void> {
  const { code, stdout, stderr } = await process.end();
  expect(code, stdout + stderr).toBe(0);
}

/** Every service and calls, with labels and a scope name. */
async function wholePool(machine: Machine, transport: string): Promise<void> {
  const variables = { RSERPOOL_SCOPE: 'staging', RSERPOOL_TRANSPORT: transport };
  const run = (line: string): CliProcess => machine.runWith(variables, ...line.split(' '));
  const reports = '--json --status-server 127.0.0.1:45000 --status-interval 500ms';
  const started = [run(`registrar --announce --asap 127.0.0.1 --enrp 127.0.0.1 ${reports}`)];
  await started[0]?.event('ready');
  started.push(run(`registrar --asap 127.0.0.1:0 --enrp 127.0.0.1:0 --peer 127.0.0.1 --json`));
  for (const service of ['ping-pong', 'fractal', 'calcapp'])
    started.push(run(`serve ${service} --label zone=a --allow-drain --json`));
  await Promise.all(started.map((process) => process.event('ready')));
  const clients = [
    run('ping --count 3 --interval 10ms --require-label zone=a'),
    run(`fractal --width 60 --height 40 --output ${join(folder, 'fractal.png')}`),
    run('calcapp --count 1 --size 1000 --interval 0.01 --constant'),
    machine.runProgram(pathOf('../../rpc/test/system/shop-calls.js'), variables),
  ];
  await Promise.all(clients.map(succeeds));
  await succeeds(run('drain --force --pool PingPongPool --label zone=a'));
}

describe.skipIf(lacks(missingProgram('tshark', 'dumpcap', 'editcap')))(
  'Wireshark',

  () => {
    beforeAll(async () => expect((await runCli(['wireshark', '--folder', folder])).code).toBe(0));
    afterAll(() => rmSync(folder, { recursive: true }));

    test('still reads RSPLIB, and accepts every filter', async () => {
      expect(await checkedCounts(rsplibCapture)).toMatchObject({ scripting: 14, 'component-status': 89 });
      const linesOf = (name: string): string[] =>
        readFileSync(join(folder, 'profiles/RSerPool', name), 'utf8')
          .trim()
          .split('\n');
      const buttons = linesOf('dfilter_buttons').map((line) =>
        line.split('","')[2]?.replaceAll('\\x22', '"'),
      );
      const colours = linesOf('colorfilters').flatMap((line) => line.split('@')[2] ?? []);
      const all = [...buttons, ...colours].map((filter) => `(${filter})`).join(' || ');
      expect((await packets(rsplibCapture, all, ['frame.number'])).length).toBeGreaterThan(2_000);
    });

    describe.skipIf(lacks(whyNoNetworks()))('in a real capture', () => {
      test('dissects every packet of the demo', async () => {
        const file = await captured('demo', (machine) => succeeds(machine.run('demo', '--duration', '6')));
        const counts = await checkedCounts(file);
        expect(counts['asap']).toBeGreaterThan(50);
        expect(counts['enrp']).toBeGreaterThan(50);
        expect((counts['ping-pong'] ?? 0) + (counts['fractal'] ?? 0)).toBeGreaterThan(50);
        const undissected = 'udp && !sctp && !componentstatusprotocol && !(udp.port == 9)';
        expect(await packets(file, undissected, ['frame.number', 'frame.protocols', 'udp.payload'])).toEqual(
          [],
        );
        const values = await valuesIn(file, ['rserpool.probe', 'frame.coloring_rule.name']);
        expect(values['rserpool.probe'].length).toBeGreaterThan(50);
        expect([...new Set(values['frame.coloring_rule.name'])]).toEqual(
          expect.arrayContaining(['ASAP', 'ENRP', 'Takeover or cookie echo', 'Transport only']),
        );
        expect(await packets(file, 'rserpool || rserpool_call', ['frame.number'], [])).toEqual([]);
        await promisify(execFile)('editcap', ['-s', '70', file, `${file}.short`]);
        expect(await packets(`${file}.short`, broken, ['frame.number', '_ws.expert.message'])).toEqual([]);
      });

      test('recognises a large packet of which ICMP quotes only the start', async () => {
        const packet = Buffer.alloc(1_012);
        packet.write('138813890000000700000000000303e8', 'hex'); // a DATA chunk of 1,000 bytes
        packet.writeUInt32BE(11, 24); // the payload protocol is ASAP
        const packetFile = join(folder, 'large-packet');
        writeFileSync(packetFile, packet);
        const file = await captured('quoted', (machine) => {
          for (const port of [5_000, 5_001])
            machine.exec('bash', '-c', `cat "$0" >/dev/udp/127.0.0.1/${port}`, packetFile);
          return Promise.resolve();
        });
        expect(await packets(file, `icmp && sctp && !(${broken})`, ['udp.dstport'])).toEqual([
          [['5000']],
          [['5001']],
        ]);
      });

      test.each(['sctp-udp', 'tcp'])(
        'dissects services, calls, labels and scopes over %s',
        async (transport) => {
          const file = await captured(transport, (machine) => wholePool(machine, transport));
          const counts = await checkedCounts(file);
          expect(Object.keys(counts).filter((protocol) => counts[protocol] === 0)).toEqual(['scripting']);
          const expected = {
            'rserpool.scope': ['staging'],
            'rserpool.label': ['zone=a', 'zone=süd', '@state=drained'],
            'rserpool.selector': ['zone=a'],
            'rserpool.drain': [expect.stringMatching(/^drain \d+/) as string],
            'rserpool_call.type': ['hello', 'welcome', 'call', 'result', 'item', 'error'],
            'rserpool_call.method': ['add', 'list', 'pay'],
            'rserpool_call.value': ['"Käse"', '3', `"${'x'.repeat(40_000)}"`],
            'rserpool_call.cookie': [expect.stringMatching(/^c501/) as string],
          };
          const values = await valuesIn(file, Object.keys(expected));
          for (const [field, some] of Object.entries(expected))
            expect([...new Set(values[field])], field).toEqual(expect.arrayContaining(some));
        },
      );
    });
  },
);
