import { hostname } from 'node:os';
import { labelsProblem } from '@rserpool/wire';
import type { Labels, LabelSelector } from '@rserpool/wire';
import { wrongArgument } from './check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** Bundlers do not take package.json along, so a test compares the two. */
const libraryVersion = '1.0.0';

/** @returns a copy @throws RSerPoolError invalid-argument */
export function checkLabels(value: unknown, what: string): Labels {
  const isPlain = Object.prototype.toString.call(value) === '[object Object]';
  // An undefined value is an error too: `{ zone: process.env.ZONE }` must not come to mean any zone.
  if (!isPlain || Object.values(value as object).some((each) => typeof each !== 'string'))
    throw wrongArgument(what, "names with texts, as in the plain object { zone: 'a' }", value);
  const labels = { ...(value as Labels) };
  const problem = labelsProblem(labels);
  if (problem !== undefined) throw new RSerPoolError(ErrorCode.invalidArgument, `${what}: ${problem}`);
  return labels;
}

/** Reads texts like `zone=a`. @throws RSerPoolError invalid-argument @internal */
export function parseLabels(texts: readonly string[], what: string): Labels {
  const labels = new Map<string, string>();
  for (const text of texts.flatMap((each) => each.split(/,\s*(?=[\w./-]+=)/))) {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (name === undefined || value === undefined) throw wrongArgument(what, 'name=value', text);
    if (labels.has(name)) throw wrongArgument(what, `one value for '${name}'`, texts);
    labels.set(name, value);
  }
  return checkLabels(Object.fromEntries(labels), what);
}

/** The labels of a server of this process. */
export function serverLabels(given: Labels | undefined): Labels {
  const labels = { host: hostname() || 'unknown', version: `rserpool-${libraryVersion}`, ...given };
  return checkLabels(labels, 'labels, with host and version');
}

/** @returns undefined if any element will do */
export function selectorOf(required: Labels = {}, preferred: Labels = {}): LabelSelector | undefined {
  return Object.keys({ ...required, ...preferred }).length === 0 ? undefined : { required, preferred };
}

/** Why a pool that exists has nothing for this selector. */
export function noLabelsText(selector: LabelSelector | undefined): string | undefined {
  const labels = Object.entries(selector?.required ?? {}).map(([name, value]) => `${name}=${value}`);
  return labels.length === 0 ? undefined : `no server in service has the labels ${labels.join(', ')}`;
}
