import type { ByteReader } from '../bytes/byte-reader.ts';
import { ByteWriter } from '../bytes/byte-writer.ts';
import type { ErrorCause } from '../parameters/operation-error.ts';

const messageKinds = ['message', 'request', 'patient-request'] as const;
const refusalReasons = ['limit', 'too-late'] as const;

/** The pool user says how long it waits for each of its following messages on stream 0. */
export interface SessionTerms {
  readonly type: 'terms';
  /** Only requests may be refused. The time of a 'patient-request' starts again at each commit. */
  readonly kind: (typeof messageKinds)[number];
  /** Whole milliseconds, or Infinity. */
  readonly timeoutMs: number;
  /** How much of that time the next message has already used up at the user. */
  readonly waitedMs: number;
  /** The requests that the user has refused itself since its last such notice, for the element's metrics. */
  readonly refusedCount: number;
}

/** The pool element has dropped a request that its application has not seen. Commits do not count that request. */
export interface RequestRefusal {
  readonly type: 'refusal';
  readonly reason: (typeof refusalReasons)[number];
  /** Among the connection's application messages on stream 0, counted from 1. */
  readonly messageNumber: number;
}

/** The pool element holds back the oldest uncommitted message until it has room for it. */
interface MessageHold {
  readonly type: 'hold';
}

/** The session notices with which a pool element controls its load. */
export type AdmissionNotice = SessionTerms | RequestRefusal | MessageHold;

const causeCodes = { terms: 0x8058, refusal: 0x8059, hold: 0x805a } as const;
const maxU32 = 0xffff_ffff;

export function causeOfAdmissionNotice(notice: AdmissionNotice): ErrorCause {
  const writer = new ByteWriter(16);
  if (notice.type === 'terms') {
    writer.u32(messageKinds.indexOf(notice.kind));
    writer.u32(Math.min(notice.timeoutMs, maxU32));
    writer.u32(Math.min(notice.waitedMs, maxU32));
    writer.u32(Math.min(notice.refusedCount, maxU32));
  } else if (notice.type === 'refusal') {
    writer.u32(refusalReasons.indexOf(notice.reason));
    writer.u64(BigInt(notice.messageNumber));
  }
  return { code: causeCodes[notice.type], data: writer.finish() };
}

/** @returns undefined for any other cause. The caller must check whether the reader has run short. */
export function readAdmissionNotice(code: number, reader: ByteReader): AdmissionNotice | undefined {
  switch (code) {
    case causeCodes.terms: {
      const kind = messageKinds[reader.u32()] ?? 'message';
      const writtenMs = reader.u32();
      const timeoutMs = writtenMs === maxU32 ? Infinity : writtenMs;
      return { type: 'terms', kind, timeoutMs, waitedMs: reader.u32(), refusedCount: reader.u32() };
    }
    case causeCodes.refusal: {
      const reason = refusalReasons[reader.u32()] ?? 'limit';
      return { type: 'refusal', reason, messageNumber: Number(reader.u64()) };
    }
    case causeCodes.hold:
      return { type: 'hold' };
    default:
      return undefined;
  }
}
