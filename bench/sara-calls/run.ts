// What the signalling of a call costs. First in the engine alone, while other calls go on: `us` is its processor time, and `ratio` how much less that is with 1,000 others.
// Then in a whole process, with sipp: `ms` is the CPU time of one more call. Calls without SDP are compared with Kamailio, and calls with SDP with Kamailio and
// rtpengine, which together do the same job. `share` is SARA's time divided by theirs, and `ratio` the reverse. No RTP is sent.
// With --registrations, SARA alone also has 100,000 phones behind NAT.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, Registrar, silent } from 'rserpool';
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import { Engine } from './engine.ts';
import { startKamailio } from './kamailio.ts';
import { makeCalls, startPhones, startServers } from './sipp.ts';

const isShort = process.argv.includes('--short');
const registrations = process.argv.includes('--registrations') ? (isShort ? 1_000 : 100_000) : 0;
const [proxyPort, ...serverPorts] = [25_060, 25_061, 25_071];

function print(figures: Readonly<Record<string, unknown>>): void {
  const round = (value: unknown): unknown =>
    typeof value === 'number' ? Number(value.toPrecision(3)) : value;
  const rounded = Object.entries(figures).map(([name, value]) => [name, round(value)]);
  console.log(JSON.stringify({ bench: 'sara-calls', ...Object.fromEntries(rounded) }));
}

function measureEngine(): void {
  const engine = new Engine();
  engine.measure(isShort ? 500 : 5_000); // compiles the code
  let firstUs: number | undefined;
  for (const sessions of isShort ? [1_000] : [1_000, 10_000, 100_000]) {
    engine.fill(sessions);
    const us = median(Array.from({ length: isShort ? 3 : 9 }, () => engine.measure(2_000)));
    firstUs ??= us;
    print({ engine: 'sara', sessions, us, ratio: firstUs / us });
  }
}

/**
 * What is needed without any call, such as asking whether servers live, costs the same with few calls as with many.
 * @returns processor time of the proxy for one more call, in milliseconds
 */
async function measureProxy(
  cpuMs: () => Promise<number> | number,
  hasAudio: boolean,
  directory: string,
  phones = 0,
): Promise<number> {
  const seconds = isShort ? 1 : 10;
  const [few, many] = [10, 110];
  const stopServers = startServers(serverPorts, hasAudio, directory);
  const costMs = async (callsPerSecond: number): Promise<number> => {
    const startMs = await cpuMs();
    await makeCalls(callsPerSecond, seconds, proxyPort, hasAudio, directory);
    return (await cpuMs()) - startMs;
  };
  let stopPhones: (() => void) | undefined;
  try {
    await sleep(500);
    if (phones > 0) {
      stopPhones = await startPhones(phones, proxyPort, directory);
      await sleep(3_000); // a busy dispatcher refuses calls
    }
    for (let round = 0; round < (isShort ? 0 : 3); round++) await costMs(many); // compiles the code
    const fixedMs = await costMs(few);
    return ((await costMs(many)) - fixedMs) / ((many - few) * seconds);
  } finally {
    stopPhones?.();
    stopServers();
  }
}

async function measureSara(hasAudio: boolean, directory: string): Promise<number> {
  const registrar = await Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    transport: 'sctp-udp',
    log: silent,
  });
  const elements = await Promise.all(
    serverPorts.map((port) =>
      PoolElement.register({
        ...{
          registrars: [registrar.asapAddress],
          pool: 'Sip',
          service: `udp:127.0.0.1:${port}`,
          log: silent,
        },
      }),
    ),
  );
  const program = new URL('./dispatcher.ts', import.meta.url);
  const dispatcher = new BenchProcess(program, [registrar.asapAddress, proxyPort]);
  try {
    await dispatcher.next();
    return await measureProxy(() => dispatcher.ask<number>('report'), hasAudio, directory, registrations);
  } finally {
    await dispatcher.stop();
    await Promise.all(elements.map((element) => element.deregister()));
    await registrar.stop();
  }
}

async function measureKamailio(hasAudio: boolean, directory: string): Promise<number> {
  const kamailio = await startKamailio(proxyPort, serverPorts, directory, hasAudio);
  try {
    await sleep(1_000);
    return await measureProxy(() => kamailio.cpuMs(), hasAudio, directory);
  } finally {
    await kamailio.stop();
  }
}

if (!process.argv.includes('--audio')) measureEngine();
const missing = ['sipp', 'kamailio', 'rtpengine'].filter(
  (program) => spawnSync(program, ['-v']).error !== undefined,
);
if (missing.length > 0) print({ proxy: 'kamailio', skipped: `needs ${missing.join(' and ')}` });
else {
  const directory = mkdtempSync(join(tmpdir(), 'rserpool-sara-calls-'));
  try {
    for (const hasAudio of isShort || process.argv.includes('--audio') ? [true] : [false, true]) {
      const kamailioMs = await measureKamailio(hasAudio, directory);
      print({ proxy: hasAudio ? 'kamailio with rtpengine' : 'kamailio', ms: kamailioMs });
      const ms = await measureSara(hasAudio, directory);
      print({ proxy: 'sara', hasAudio, registrations, ms, share: ms / kamailioMs, ratio: kamailioMs / ms });
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
}
