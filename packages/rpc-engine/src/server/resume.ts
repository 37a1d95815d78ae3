// What a call has to know of its last run if it runs again. The client keeps it as text, and hands it to the next server.
import { isRecord } from '../call-messages.ts';

/** Where a call has committed changes before its end. Only a browser's stored position has one. The next run begins there. */
interface Checkpoint {
  /** Items that it had yielded, and their checksum. */
  readonly items: number;
  readonly checksum: string;
  /** All checkpoints of the call that were further than the one before. */
  readonly count: number;
}

export interface Resume {
  readonly checkpoint?: Checkpoint | undefined;
  /** The call has had an effect outside of the state. */
  readonly effect?: boolean | undefined;
  /** The name of the history before the call's last entry there, and after it. */
  readonly entry?: readonly string[] | undefined;
  /**
   * Fields that the stream has changed and not committed. With each its fingerprint if it is as at the first item, or else ''.
   * The list is there, even if empty, while a stream that may change fields has yielded a single item.
   */
  readonly own?: readonly (readonly [name: string, fingerprint: string])[] | undefined;
  /** Fields that other calls have changed since the stream began. */
  readonly others?: readonly string[] | undefined;
  /** A fingerprint of where its reader was at each of those commits, since its own changes may depend on that. */
  readonly beside?: string | undefined;
  /** There were too many fields to list. */
  readonly isIncomplete?: boolean | undefined;
  /** Defined if the handler leaves out the reader's items. Its content means nothing. */
  readonly prologue?: readonly string[] | undefined;
  /** Short checksums of the first 1, 2, 4, 8… items. They cover only items that were sent before this text. */
  readonly prefixes?: readonly string[] | undefined;
}

/** It has to fit into the head of a call. */
const maxTextLength = 1_000;

export function resumeText(resume: Resume): string {
  const text = JSON.stringify(resume);
  if (text.length <= maxTextLength) return text;
  if (resume.prefixes !== undefined) return resumeText({ ...resume, prefixes: undefined });
  return JSON.stringify({ ...resume, own: undefined, others: undefined, isIncomplete: true });
}

/** A client can only mislead its own session with it. What is no such text counts as incomplete. */
export function readResume(text: string): Resume {
  try {
    const resume: unknown = text.length <= maxTextLength ? JSON.parse(text) : undefined;
    if (isResume(resume)) return resume;
  } catch {
    // It is no JSON.
  }
  return { isIncomplete: true };
}

/** Whether the next run of a stream would make its calls again for items that the reader has. @param items those that it has */
export function repeatsEffects(text: string | undefined, items: number): boolean {
  const { effect, checkpoint, prologue } = readResume(text ?? '{}');
  return effect === true && prologue === undefined && items > (checkpoint?.items ?? 0);
}

/** A browser gets the text with each item, so the prefixes travel apart from it, and only when they change. */
export interface SplitResume {
  readonly rest: string | undefined;
  /** With commas between them. */
  readonly prefixes: string | undefined;
}

export function splitResume(text: string | undefined): SplitResume {
  const { prefixes, ...rest } = readResume(text ?? '{}');
  if (prefixes === undefined) return { rest: text, prefixes };
  return { rest: Object.keys(rest).length === 0 ? undefined : resumeText(rest), prefixes: prefixes.join() };
}

export function joinResume({ rest, prefixes }: SplitResume): string | undefined {
  if (prefixes === undefined) return rest;
  return resumeText({ ...readResume(rest ?? '{}'), prefixes: prefixes.split(',') });
}

const isTexts = (list: unknown): list is string[] =>
  Array.isArray(list) && list.every((text) => typeof text === 'string');

function isResume(resume: unknown): resume is Resume {
  if (!isRecord(resume)) return false;
  const { checkpoint, own = [], others = [], prologue = [], entry = [], prefixes = [] } = resume;
  const isOwn = Array.isArray(own) && own.every((pair) => isTexts(pair) && pair.length === 2);
  return (
    isOwn &&
    [others, prologue, entry, prefixes].every(isTexts) &&
    (checkpoint === undefined || isCheckpoint(checkpoint))
  );
}

function isCheckpoint(checkpoint: unknown): boolean {
  const { items, checksum, count } = isRecord(checkpoint) ? checkpoint : {};
  return [items, count].every(Number.isSafeInteger) && typeof checksum === 'string';
}
