// The same calls over our SCTP and over the kernel's TCP (CUBIC), through an emulated line. It needs root and a C compiler.
//   npm run build && node bench/lines/run.ts [--short] [--only REGEXP] [--workloads REGEXP] [--seconds 40] [--pause-seconds 3]
// Lines mostly wait, so all run at once, each in one copy for each transport. It prints JSON for each line and workload, and then a table.
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { buildSync } from 'esbuild';
import type { TransportName } from 'rserpool';
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import { EmulatedLine, compileLine } from './emulated-line.ts';
import { lines } from './lines.ts';
import type { Line } from './lines.ts';
import type { CallSizes, Outcome, PartyOptions } from './party.ts';

const { values } = parseArgs({
  options: {
    short: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    workloads: { type: 'string', default: '' },
    'pause-seconds': { type: 'string', default: '3' },
    seconds: { type: 'string', default: '40' },
  },
});
const small = { upBytes: 10, downBytes: 10 };
const sizes: Readonly<Record<string, CallSizes>> = {
  small,
  '100 kB down': { ...small, downBytes: 100_000 },
  '100 kB up': { ...small, upBytes: 100_000 },
  '1 MB down': { ...small, downBytes: 1_000_000 },
  '1 MB up': { ...small, upBytes: 1_000_000 },
};
const workloads = Object.entries(sizes)
  .flatMap(([name, call]) => [
    { name, call, pauseMs: 0 },
    { name: `${name}, paused`, call, pauseMs: values.short ? 100 : 1_000 * Number(values['pause-seconds']) },
  ])
  .filter(({ name }) => new RegExp(values.workloads).test(name));
const workloadMs = values.short ? 0 : 1_000 * Number(values.seconds);
const leastCalls = 3;
/** More would keep the CPU busy. Lines with random loss are slow, and need the larger sample. */
const mostCalls = { withoutLoss: 5, withLoss: 41 };
/** Between the starts of two lines, so that their large calls do not compete for the CPU. */
const staggerMs = 27_000;
const targetRatio = 1.5;

/** A server and a connected client on one transport, with a copy of the line to themselves. */
interface Site {
  readonly line: Line;
  readonly emulated: EmulatedLine;
  readonly client: BenchProcess;
}

interface Result {
  readonly calls: number;
  /** A failed call counts as endless. */
  readonly medianMs: number;
  readonly slowestMs: number;
  readonly errors: readonly string[];
}

const reason = whyNoNetworks();
if (reason !== undefined) {
  console.log(JSON.stringify({ skipped: reason }));
  process.exit();
}
const folder = mkdtempSync(join(tmpdir(), 'rserpool-lines-'));
const cleanups: (() => unknown)[] = [() => rmSync(folder, { recursive: true })];
const lineProgram = compileLine(folder);
// Bundled, because sixty processes would each start a TypeScript loader.
const outfile = join(folder, 'party.mjs');
const entryPoints = [join(import.meta.dirname, 'party.ts')];
buildSync({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', logLevel: 'error' });

async function startSite(line: Line, transport: TransportName): Promise<Site> {
  const emulated = new EmulatedLine(lineProgram);
  cleanups.push(() => emulated.close());
  await emulated.open(line.before ?? line.quality);
  const start = async (role: PartyOptions['role']): Promise<BenchProcess> => {
    const options: PartyOptions = { role, transport, serverAddress: emulated.server.address };
    const party = new BenchProcess(
      pathToFileURL(outfile),
      [JSON.stringify(options)],
      [],
      emulated[role].within,
    );
    cleanups.push(() => party.stop());
    await party.next();
    return party;
  };
  await start('server');
  return { line, emulated, client: await start('client') };
}

async function measure({ line, emulated, client }: Site, call: CallSizes, pauseMs: number): Promise<Result> {
  if (line.before !== undefined) {
    await emulated.change(line.before);
    // The small calls let the timers forget the previous change.
    for (let count = 0; count < 30; count += 1) await client.ask(count < 28 ? small : call);
    await emulated.change(line.quality);
  }
  const outcomes: Outcome[] = [];
  // Further calls after a change would measure a steady line.
  const endMs = line.before === undefined ? performance.now() + workloadMs : 0;
  const wantedCalls = line.quality.loss > 0 ? mostCalls.withLoss : mostCalls.withoutLoss;
  while (outcomes.length < leastCalls || (outcomes.length < wantedCalls && performance.now() < endMs)) {
    if (pauseMs > 0) await sleep(pauseMs);
    outcomes.push(await client.ask<Outcome>(call));
  }
  const timesMs = outcomes.map((outcome) => ('error' in outcome ? Infinity : Math.round(outcome.elapsedMs)));
  const errors = outcomes.flatMap((outcome) => ('error' in outcome ? [outcome.error] : []));
  return { calls: outcomes.length, medianMs: median(timesMs), slowestMs: Math.max(...timesMs), errors };
}

/** @returns the outcome of the first call */
async function connect({ line, client }: Site): Promise<Outcome> {
  const outcome = await client.ask<Outcome>(small);
  for (let count = 0; count < (line.rivalUploads ?? 0); count += 1) await client.ask('start rival');
  if (line.rivalUploads !== undefined) await sleep(15_000); // the queue fills
  return outcome;
}

/** @returns the line's row of the table, with misses in bold */
async function compare(line: string, sctpSite: Site, tcpSite: Site): Promise<string[]> {
  const [sctpFirst, tcpFirst] = await Promise.all([connect(sctpSite), connect(tcpSite)]);
  console.log(JSON.stringify({ line, workload: 'first call', sctp: sctpFirst, tcp: tcpFirst }));
  const row = [line];
  for (const { name, call, pauseMs } of workloads) {
    const [sctp, tcp] = await Promise.all([
      measure(sctpSite, call, pauseMs),
      measure(tcpSite, call, pauseMs),
    ]);
    console.log(JSON.stringify({ line, workload: name, sctp, tcp }));
    if (values.short && sctp.errors.length + tcp.errors.length > 0) process.exitCode = 1;
    const ratio = sctp.medianMs / tcp.medianMs;
    const isMiss = ratio > targetRatio || sctp.errors.length > tcp.errors.length;
    row.push(isMiss ? `**${ratio.toFixed(2)}**` : ratio.toFixed(2));
  }
  return row;
}

function idleMsPerCore(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
}

try {
  const chosen = Object.entries(lines).filter(([name]) => new RegExp(values.only).test(name));
  const pairs: [string, Site, Site][] = [];
  for (const [name, line] of values.short ? chosen.slice(0, 1) : chosen)
    pairs.push([name, await startSite(line, 'sctp-udp'), await startSite(line, 'tcp')]);
  const [startMs, idleBeforeMs] = [performance.now(), idleMsPerCore()];
  const rows = await Promise.all(
    pairs.map((pair, index) => sleep(index * staggerMs).then(() => compare(...pair))),
  );
  const elapsedMs = performance.now() - startMs;
  const idleShare = (idleMsPerCore() - idleBeforeMs) / elapsedMs;
  console.log(JSON.stringify({ elapsedMs, idleShare, loadAverages: loadavg() }));
  const heading = ["SCTP's median time over TCP's", ...workloads.map(({ name }) => name)];
  for (const row of [heading, heading.map(() => '-'), ...rows]) console.log(`| ${row.join(' | ')} |`);
} finally {
  for (const cleanup of cleanups.reverse()) await cleanup();
}
