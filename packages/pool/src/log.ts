import { inspect } from 'node:util';
import type { LogLevel } from '@rserpool/pool-engine';
import { performance, printToConsole } from '@rserpool/runtime';
import { idText } from '@rserpool/wire';
import { addressText } from './network/address.ts';

/**
 * Receives log entries. `event` is a short fixed phrase; details are in `fields`, with an explanation for people in
 * `fields.text`.
 * @example
 * ```ts
 * import { Registrar, type Log } from 'rserpool';
 *
 * const log: Log = (level, event, fields) => {
 *   if (level !== 'debug') console.log(JSON.stringify({ level, event, ...fields }));
 * };
 * await Registrar.start({ log });
 * ```
 */
export type Log = (level: LogLevel, event: string, fields?: Readonly<Record<string, unknown>>) => void;

/** Discards all log entries. */
export const silent: Log = () => undefined;

/** The events from which operators reconcile calls with steps. The console prints every one of them. @internal */
export const callAuditEvents = {
  unfinished: 'call unfinished',
  recovered: 'call recovered',
  abandoned: 'call abandoned',
} as const;

const windowMs = 10_000;
/** Different lines of one event on the console in ten seconds; strangers must not fill it. It applies without the option `log`. */
const maxLines = 5;
const printed = new Map<string, Set<string>>();
let windowStartMs = 0;

/** The default log: prints warnings and errors to the console, each at most once in ten seconds. */
export const consoleLog: Log = (level, event, fields = {}) => {
  if (level !== 'warn' && level !== 'error') return;
  const isAudit = Object.values<string>(callAuditEvents).includes(event);
  if (isAudit || admit(event, String(fields['text'])))
    printToConsole(level, `rserpool: ${logLine(event, fields)}`);
};

/** Applies the rate limit of the console. */
function admit(event: string, text: string): boolean {
  const nowMs = performance.now();
  if (nowMs - windowStartMs >= windowMs) {
    windowStartMs = nowMs;
    printed.clear();
  }
  const texts = printed.getOrInsertComputed(event, () => new Set());
  if (texts.has(text) || texts.size >= maxLines) return false;
  texts.add(text);
  return true;
}

/** A log entry as one readable line. @internal */
export function logLine(event: string, { text, ...fields }: Readonly<Record<string, unknown>>): string {
  const others = Object.entries(fields).map(
    ([name, value]) =>
      `${name} ${name === 'elementId' && typeof value === 'number' ? idText(value) : valueText(value)}`,
  );
  const end = others.length === 0 ? '' : ` (${others.join(', ')})`;
  return `${event}${text === undefined ? '' : `: ${valueText(text)}`}${end}`;
}

function valueText(value: unknown): string {
  if (isEndpoint(value)) return addressText(value);
  return typeof value === 'string' ? value : inspect(value, { breakLength: Infinity });
}

function isEndpoint(
  value: unknown,
): value is { readonly addresses: readonly string[]; readonly port: number } {
  return typeof value === 'object' && value !== null && 'addresses' in value && 'port' in value;
}
