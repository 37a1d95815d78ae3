import type { CookieRefusal, Host } from '@rserpool/pool-engine';
import type { ExecutionContext } from '@rserpool/pool-engine/internal';
import type { CallEnding } from './call-ending.ts';
import type { CallScheduler } from './call-scheduler.ts';
import type { JournalCipher } from './journal.ts';
import type { CallService } from './served-call.ts';
import type { StateSealing } from './state-cookies.ts';

/** A cryptographic hash in base64 or base64url. */
export type Digest = (data: Uint8Array) => string;

/** Is told what happens to the calls of the application, for metrics. */
export interface CallMeter {
  /** A call has arrived. Its method may be unknown. */
  onCall(method: string, attempt: number): void;
  /** It has failed, or the server has refused it. */
  onError(method: string, code: string): void;
  /** A call that was accepted has got its result or its error. */
  onAnswer(method: string, tookMs: number): void;
  /**
   * Its caller waits for this server no longer, although its handler may go on. It is called once for each call.
   * @param waitedMs undefined where the time says nothing about the server's speed: for errors, streams and uploads
   */
  onOutcome(method: string, outcome: CallEnding, waitedMs: number | undefined): void;
  /** A session has arrived with a state. */
  onResume(): void;
  /** @param reason 'unusable' if the constructor or `migrate` has thrown; 'journal' if the journal of a call's steps cannot be decrypted */
  onStateRefused(reason: CookieRefusal | 'unusable' | 'journal'): void;
}

export interface JournalCiphers {
  ofSecret(secret: string): JournalCipher;
  /** Made of the pool's keys and the call's name. @returns why not, if the server has no key */
  ofCall(name: string): JournalCipher | string;
  /** One for each of the pool's keys. They tell nothing of the text. */
  macsOf(text: string): string[];
}

export interface CallServerOptions {
  readonly host: Host;
  readonly service: CallService;
  readonly digest: Digest;
  /** Shared by all connections of the server. */
  readonly scheduler: CallScheduler;
  /** Needed for a service with a state. The connection must have plain cookies. */
  readonly sealing?: StateSealing | undefined;
  /** Needed for steps. */
  readonly ciphers?: JournalCiphers | undefined;
  /** Called when a call or a session arrives. Returns the context for its constructor, migration and handler. */
  readonly requestContext?: (() => ExecutionContext) | undefined;
  readonly meter?: CallMeter | undefined;
  readonly hostName?: string | undefined;
  /** Clients may overrule the pool's policy by what they have seen of its servers. */
  readonly invitesComparison?: boolean | undefined;
  /** Its client is a relay on the same heap, which keeps the token of each open stream. */
  readonly hasLocalRelay?: boolean | undefined;
  /** Whether that relay is shutting down. A call that it cancels from then on continues at another instance. */
  readonly isRelayDraining?: (() => boolean) | undefined;
  /** For tests: sends each session away after each call. */
  readonly movesSessions?: boolean | undefined;
}
