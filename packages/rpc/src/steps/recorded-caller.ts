// A call keeps its caller. What hooks have put on the Call is recorded with the first step, and a replay gets that instead of what the hooks
// say of whoever has resumed it.
import { decodeText, exactTextOf, sessionIdMeta } from '@rserpool/rpc-engine';
import type { CallMeta } from '@rserpool/rpc-engine';

/** The length of all recorded values together. The longest ones are left out. */
const maxRecordLength = 65_536;

/** Objects such as a connection pool, which hooks give to every call. Rejecting one again would cost an exception each time. */
const unrecordable = new WeakSet<object>();

/** A property of a Call. It is a descriptor, since a hook's getter may open a connection. `text` is its value when it was first encoded. */
type Member = PropertyDescriptor & { text?: string | null };
export type Members = ReadonlyMap<string | symbol, Member>;

/** The name of each member, and its encoded value. That is null if the value is too large, or is no plain data. */
export type CallerRecord = readonly (readonly [name: string, text: string | null])[];

/** What the hooks know a caller by. */
export interface Sender {
  readonly meta: CallMeta;
  readonly identity?: string | undefined;
}

/** A replay whose hooks describe a caller who has nothing to do with the call. */
export interface Finishing {
  /** The server's option `context`. What it holds belongs to no caller. */
  readonly context: unknown;
  /** The method has read a member that only the first caller's hooks could give it. */
  readonly onUnavailable: (name: string) => never;
}

export function recordOf(members: Members): CallerRecord {
  const texts = [...members].flatMap(([name, member]) =>
    typeof name === 'string' ? [[name, textOf(member)] as const] : [],
  );
  let length = 0;
  return texts
    .sort(([, first], [, second]) => (first?.length ?? 0) - (second?.length ?? 0))
    .map(([name, text]) => [name, (length += text?.length ?? 0) <= maxRecordLength ? text : null]);
}

/**
 * The members that the method gets in a replay.
 * @param record undefined for a journal without one, as of 1.0.0
 */
export function restoredMembers(
  record: CallerRecord | undefined,
  present: Members,
  finishing: Finishing | undefined,
): Map<string | symbol, Member> {
  const texts = new Map<string | symbol, string | null>(record);
  const restored = new Map<string | symbol, Member>();
  for (const name of new Set([...texts.keys(), ...present.keys()])) {
    const [text, member] = [texts.get(name), present.get(name)];
    const presentText = member && textOf(member);
    const isOnlyOfResumer = record !== undefined && text === undefined && presentText !== null;
    if (isOnlyOfResumer && typeof name === 'string') continue;
    // An unchanged value stays the same object, in which a hook may collect something.
    if (typeof text === 'string')
      restored.set(name, { ...dataMember(text === presentText ? member?.value : decodeText(text)), text });
    else if (finishing !== undefined && !isPartOf(finishing.context, member?.value))
      restored.set(name, { get: () => finishing.onUnavailable(String(name)), enumerable: true });
    else if (member !== undefined) restored.set(name, member);
  }
  return restored;
}

/** The hooks have rejected this metadata. A step that passed it on would record the refusal of its provider as a result. */
export function withoutCredentials(meta: CallMeta, onUnavailable: Finishing['onUnavailable']): CallMeta {
  const rejected = { ...meta };
  for (const name of Object.keys(meta))
    if (name !== sessionIdMeta)
      Object.defineProperty(rejected, name, { get: () => onUnavailable(`meta.${name}`) });
  return rejected;
}

/** @returns the restored members that the method has changed in place */
export function changedMembers(restored: Members): [string | symbol, unknown][] {
  return [...restored]
    .filter(
      ([, { text, value }]) => typeof text === 'string' && encodeMember({ value: value as unknown }) !== text,
    )
    .map(([name, { value }]) => [name, value]);
}

export function dataMember(value: unknown): PropertyDescriptor {
  return { value, writable: true, enumerable: true, configurable: true };
}

/** Encodes a member once. Before the method gets an object, this must have been done, or a replay would repeat a change on top of itself. */
export function encodeMember(member: Member): string | null {
  if (member.text !== undefined) return member.text;
  const value: unknown = member.value;
  try {
    member.text = 'value' in member && !unrecordable.has(value as object) ? exactTextOf(value) : null;
  } catch {
    member.text = null;
  }
  if ((member.text?.length ?? Infinity) > maxRecordLength && Object(value) === value)
    unrecordable.add(value as object);
  return member.text;
}

function textOf(member: Member): string | null {
  try {
    if (encodeMember(member) !== null) structuredClone(member.value); // throws for a proxy, such as a client, which may look empty
    return encodeMember(member);
  } catch {
    return null;
  }
}

function isPartOf(context: unknown, value: unknown): boolean {
  return (
    Object(value) === value &&
    [context, ...Object.values(Object(context) as Record<string, unknown>)].includes(value)
  );
}
