import { Console } from 'node:console';
import { readFileSync } from 'node:fs';
import { cpus, loadavg, release, totalmem } from 'node:os';
import { usrsctp } from './usrsctp.ts';

/** Prints one result as a line of JSON. */
export function report(what: string, fields: Readonly<Record<string, unknown>>): void {
  console.log(JSON.stringify({ bench: 'sctp', what, ...fields }));
}

const figures: Record<string, { measured: number; target: string }> = {};

/** A result that also goes into the table at the end. */
export function reportFigure(name: string, value: number, target: string): void {
  figures[name] = { measured: Number(value.toPrecision(3)), target };
  report('figure', { name, ...figures[name] });
}

/** On standard error, so that standard output stays JSON. */
export function printFigures(): void {
  if (Object.keys(figures).length > 0) new Console(process.stderr).table(figures);
}

/** What the numbers hold for. */
export function reportMachine(): void {
  const [processor] = cpus();
  report('machine', {
    processor: processor?.model,
    cores: cpus().length,
    memoryGiB: round(totalmem() / 2 ** 30, 0),
    kernel: release(),
    node: process.version,
    receiveBufferMaxBytes: Number(readFileSync('/proc/sys/net/core/rmem_max', 'utf8')),
    loadAverage: round(loadavg()[0] ?? 0, 1),
    usrsctp: typeof usrsctp === 'string' ? usrsctp : 'yes',
  });
}

export function round(value: number, digits: number): number {
  return Number(value.toFixed(digits));
}
