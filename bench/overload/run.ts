// Goodput and recovery under overload, on default settings, beside Moleculer and gRPC. It takes about seven minutes on two cores.
//
//   npm run overload -- [--short]
//     --kinds REGEXP     of one-method, ten-methods, streams, steps, compute, wait-compute and messages
//     --systems REGEXP   of rserpool, moleculer and grpc
//     --timeout 3        in seconds; `default` sets none for us, and gives the peers our default for calls
//     --factor 3         the overload, as a multiple of the capacity
//     --calm 0.7         the same for the load before and after it
//     --seconds 10,40,15 the three phases
//     --servers 2
//     --seed 1           of the arrivals
//     --checkout PATH    measures the library of another built checkout
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { freePorts } from '@rserpool/testkit';
import { build } from 'esbuild';
import { BenchProcess } from '../bench-process.ts';
import { figuresOf } from './figures.ts';
import { capacities, kindsOfSystems } from './kinds.ts';
import type { Kind, Row, SystemName } from './kinds.ts';
import type { Load } from './load.ts';
import type { ClientReport } from './party.ts';
import { startRegistrar } from './rserpool.ts';
import { printTable } from './table.ts';
import type { Result } from './table.ts';

const isShort = process.argv.includes('--short');
const { values } = parseArgs({
  options: {
    short: { type: 'boolean' },
    kinds: { type: 'string', default: '' },
    systems: { type: 'string', default: '' },
    timeout: { type: 'string', default: isShort ? '1' : '3' },
    factor: { type: 'string', default: '3' },
    calm: { type: 'string', default: '0.7' },
    seconds: { type: 'string', default: isShort ? '1,1,1' : '10,40,15' },
    servers: { type: 'string', default: isShort ? '1' : '2' },
    seed: { type: 'string', default: '1' },
    checkout: { type: 'string', default: resolve(import.meta.dirname, '../..') },
  },
});

function positive(flag: string, text: string | undefined): number {
  if (Number(text) > 0) return Number(text);
  throw new Error(
    `--${flag} needs positive numbers, but got '${text ?? ''}'. The top of run.ts lists the flags.`,
  );
}

const phaseMs = (index: number): number => 1_000 * positive('seconds', values.seconds.split(',')[index]);
const [beforeMs, overloadMs, afterMs] = [phaseMs(0), phaseMs(1), phaseMs(2)];
const [factor, calm] = [positive('factor', values.factor), positive('calm', values.calm)];
const [serverCount, seed] = [positive('servers', values.servers), positive('seed', values.seed)];
const checkout = resolve(values.checkout);
const usesDefaultTimeout = values.timeout === 'default';
const schedule = {
  overloadStartMs: beforeMs,
  overloadEndMs: beforeMs + overloadMs,
  endMs: beforeMs + overloadMs + afterMs,
};

/** Streams have no default timeout, and are judged by that of calls. */
function timeoutMsOf(kind: Kind): number {
  if (usesDefaultTimeout) return kind === 'messages' ? 30_000 : 10_000;
  return 1_000 * positive('timeout', values.timeout);
}

function loadOf(kind: Kind): Load {
  const phase = (share: number, durationMs: number) => ({
    callsPerSecond: share * serverCount * capacities[kind],
    durationMs,
  });
  return { seed, phases: [phase(calm, beforeMs), phase(factor, overloadMs), phase(calm, afterMs)] };
}

/** Under a TypeScript loader, starting the fifty processes would take over a minute. */
async function compileParty(): Promise<URL> {
  const outdir = resolve(import.meta.dirname, '../../node_modules/.cache/bench-overload');
  await build({
    entryPoints: [resolve(import.meta.dirname, 'party.ts')],
    ...{ bundle: true, splitting: true, packages: 'external', platform: 'node', format: 'esm' },
    outdir,
    outExtension: { '.js': '.mjs' },
  });
  return pathToFileURL(resolve(outdir, 'party.mjs'));
}

const program = await compileParty();
const registrar = await startRegistrar(checkout);
const cache = createServer({ noDelay: true }, (socket) => socket.on('error', () => undefined).pipe(socket));
await once(cache.listen(0, '127.0.0.1'), 'listening');

/** Starts the processes of a row. @returns a function that measures it, and ends them */
async function startRow(system: SystemName, kind: Kind): Promise<() => Promise<Result>> {
  const [clientPort = 0, ...serverPorts] = await freePorts(1 + serverCount);
  const row: Row = {
    ...{ system, kind, checkout, serverPorts, clientPort, usesDefaultTimeout },
    registrar: registrar.asapAddress,
    cachePort: (cache.address() as AddressInfo).port,
    timeoutMs: timeoutMsOf(kind),
  };
  const start = async (role: number | 'client'): Promise<BenchProcess> => {
    const party = new BenchProcess(program, [JSON.stringify(row), role]);
    await party.next();
    return party;
  };
  const servers = await Promise.all(serverPorts.map((_, index) => start(index)));
  const client = await start('client');
  return async () => {
    const { outcomes, falseFailovers } = await client.ask<ClientReport>(loadOf(kind));
    // A server whose event loop has a backlog may need minutes to answer.
    const asked = Promise.all(servers.map((server) => server.ask<number[]>('runs')));
    const runs = await Promise.race([asked, sleep(2_000, undefined)]);
    for (const party of [...servers, client]) party.kill();
    return { row, falseFailovers, ...figuresOf(row, schedule, outcomes, runs?.flat()) };
  };
}

/** A row mostly waits, but needs about half a core. */
const rowsAtOnce = Math.ceil(1.5 * availableParallelism());
const results: Result[] = [];
const rows = (Object.keys(kindsOfSystems) as SystemName[])
  .flatMap((system) => kindsOfSystems[system].map((kind) => ({ system, kind })))
  .filter(
    ({ system, kind }) => new RegExp(values.systems).test(system) && new RegExp(values.kinds).test(kind),
  );
while (rows.length > 0) {
  const started = [];
  for (const { system, kind } of rows.splice(0, rowsAtOnce)) started.push(await startRow(system, kind));
  results.push(...(await Promise.all(started.map((measure) => measure()))));
}
cache.close();
await registrar.stop();
console.log(
  `${serverCount} servers at ${calm}, ${factor} and ${calm} times their capacity for ${values.seconds} s; timeout: ${values.timeout}`,
);
printTable(results);
