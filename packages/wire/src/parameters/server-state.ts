import { textFieldBytes, textFromBytes } from '../text.ts';
import type { ElementDescription } from './labels.ts';
import type { ParameterReader } from './parameter-reader.ts';
import { ParameterType } from './parameter-type.ts';
import type { ParameterWriter } from './parameter-writer.ts';

export const serverStates = ['serving', 'slow', 'sick', 'expired', 'drained', 'leaving'] as const;

const numberedStates = ['serving', 'sick', 'expired', 'drained', 'leaving'] as const;

/**
 * Only a server that is 'serving' or 'slow' is selected.
 *
 * - slow: its health check times out. It gets new work only while no server that is 'serving' can take it.
 * - sick: its health check says no.
 * - expired: clients refuse its certificate.
 * - drained: an operator has taken it out of service, or it has started so.
 * - leaving: it shuts down, and finishes its sessions.
 */
export type ServerState = 'serving' | 'slow' | 'sick' | 'expired' | 'drained' | 'leaving';

/** Whether a server gets work, and why not. */
export interface ServerStatus {
  /** The server's state. If several apply, the order of precedence is leaving, drained, expired, sick and slow. */
  readonly state: ServerState;
  /** One line of at most 200 bytes, which the server has written; empty if it is serving. */
  readonly reason: string;
}

/** Begins the reason of a server that no operator has drained. Messages have no other mark of that, so it must not change. */
export const startedDrainedReason = 'started drained';

const maxReasonBytes = 200;

/** The state of the server with this description. */
export function serverStateOf(description: ElementDescription | undefined): ServerState {
  if (description === undefined) return 'serving';
  const { state = 'serving', unfit = 'serving' } = description;
  if (state !== 'serving' && unfit !== 'leaving') return 'drained';
  return unfit === 'serving' && description.check === 'slow' ? 'slow' : unfit;
}

/** Whether a server in this state may be selected, if only as a last resort. */
export function takesWork(state: ServerState): state is 'serving' | 'slow' {
  return state === 'serving' || state === 'slow';
}

/** The number of a state in messages and checksums. A slow server counts as serving, as it does for peers that do not know that state. */
export function serverStateNumber(state: ServerState): number {
  return state === 'slow' ? 0 : numberedStates.indexOf(state);
}

/** The state of the server with this description, and its reason. */
export function serverStatus(description: ElementDescription | undefined): ServerStatus {
  const state = serverStateOf(description);
  return { state, reason: state === 'serving' ? '' : (description?.reason ?? '') };
}

/** Any text as a reason: one line without invisible characters, cut off at the limit. */
export function reasonText(text: string): string {
  const line = text.replaceAll(/[\p{C}\s]+/gu, ' ').trim();
  return textFromBytes(textFieldBytes(line, maxReasonBytes))?.trimEnd() ?? '';
}

/** A server that a registrar lists, but does not select. */
export interface OutOfService {
  readonly elementId: number;
  readonly state: Exclude<ServerState, 'serving' | 'slow'>;
}

/** Reads pairs of 32-bit numbers: a PE identifier and its state. States of later versions are left out. */
export function readOutOfService(reader: ParameterReader): readonly OutOfService[] {
  const servers: OutOfService[] = [];
  while (reader.remaining >= 8) {
    const elementId = reader.u32();
    const state = numberedStates[reader.u32()];
    if (state !== undefined && state !== 'serving') servers.push({ elementId, state });
  }
  return servers;
}

export function writeOutOfService(writer: ParameterWriter, servers: readonly OutOfService[]): void {
  const start = writer.begin(ParameterType.outOfService);
  for (const { elementId, state } of servers) {
    writer.u32(elementId);
    writer.u32(serverStateNumber(state));
  }
  writer.end(start);
}
