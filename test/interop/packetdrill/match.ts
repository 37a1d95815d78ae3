import { fieldOf, groupOf, textOf } from './script.ts';
import type { Group, Item, Value } from './script.ts';
import { causeCodes, chunkTypes, numberOf } from './codes.ts';

/** The stack does not do what the script expects. Any other error means that the script is not understood. */
export class Failure extends Error {}

/** Parameters that a stack may send or not, whatever the scripts' authors saw theirs send. */
const optional = new Set([
  'ECN_CAPABLE',
  'SUPPORTED_ADDRESS_TYPES',
  'SUPPORTED_EXTENSIONS',
  'IPV4_ADDRESS',
  'IPV6_ADDRESS',
  'FORWARD_TSN_SUPPORTED',
  'ADAPTATION_INDICATION',
]);

/** @param notes what differs and is left to the implementation by the RFC
 *  @returns what is wrong, or undefined */
export function mismatch(
  expected: Value,
  actual: Value | undefined,
  notes: Set<string>,
  where = '',
): string | undefined {
  if (expected === '...') return undefined;
  const wrong = `${where}: expected ${textOf(expected)}, got ${actual === undefined ? 'nothing' : textOf(actual)}`;
  if (actual === undefined) return wrong;
  if (typeof expected === 'string' || typeof actual === 'string') {
    if (typeof expected !== 'string' || typeof actual !== 'string') return wrong;
    return expected === actual ||
      (/^[\w]+$/.test(expected) && !expected.startsWith('"') && numberOf(expected) === numberOf(actual))
      ? undefined
      : wrong;
  }
  if (
    expected.name === 'CHUNK' &&
    chunkTypes[actual.name as keyof typeof chunkTypes] === numberOf(fieldOf(expected, 'type'))
  )
    return undefined;
  if (
    expected.name === 'CAUSE' &&
    causeCodes[actual.name as keyof typeof causeCodes] === numberOf(fieldOf(expected, 'code'))
  )
    return undefined;
  if (expected.name !== actual.name) return wrong;
  const path = `${where}${where === '' ? '' : '.'}${expected.name}`;
  for (const { key, value } of expected.items) {
    if (key === undefined) continue;
    let found = fieldOf(actual, key);
    if (
      key === 'flgs' &&
      expected.name === 'DATA' &&
      typeof value === 'string' &&
      !value.includes('I') &&
      (numberOf(found) & 8) !== 0
    ) {
      notes.add('I bit'); // RFC 9260 section 3.3.1: the sender's choice
      found = String(numberOf(found) & 7);
    }
    const fault = mismatch(value, found, notes, `${path}.${key}`);
    if (fault !== undefined) return fault;
  }
  const expectedRest = expected.items.filter(({ key }) => key === undefined);
  const actualRest = actual.items.filter(({ key }) => key === undefined);
  if (expectedRest.some(({ value }) => value === '...')) return undefined;
  if (expected.name === 'INIT' || expected.name === 'INIT_ACK')
    return parametersMismatch(expectedRest, actualRest, notes, path);
  if (
    expectedRest.length === 0 &&
    actualRest.length > 0 &&
    (expected.name === 'ABORT' || expected.name === 'ERROR')
  ) {
    notes.add('ABORT has a cause more');
    return undefined;
  }
  if (expectedRest.length !== actualRest.length) return wrong;
  for (const [at, { value }] of expectedRest.entries()) {
    const fault = mismatch(value, actualRest[at]?.value, notes, path);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

function parametersMismatch(
  expected: readonly Item[],
  actual: readonly Item[],
  notes: Set<string>,
  path: string,
): string | undefined {
  const left = actual.map(({ value }) => groupOf(value));
  for (const { value } of expected) {
    const at = left.findIndex((candidate) => mismatch(value, candidate, new Set()) === undefined);
    if (at >= 0) left.splice(at, 1);
    else if (optional.has(groupOf(value).name) && groupOf(value).name !== 'FORWARD_TSN_SUPPORTED')
      notes.add('other optional parameters');
    else return `${path}: no ${textOf(value)}`;
  }
  const more = left.find(({ name }) => !optional.has(name));
  if (more !== undefined) return `${path}: unexpected ${textOf(more)}`;
  if (left.length > 0) notes.add('other optional parameters');
  return undefined;
}

/** As a packet would be told. */
export function packetText(chunks: readonly Group[]): string {
  return chunks
    .map((chunk: Group) => textOf(chunk))
    .join('; ')
    .replace(/\[(\d+, ){24,}\d+\]/g, '[many bytes]');
}
