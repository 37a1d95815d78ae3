import type { LogLevel, ServedSessionOptions } from '@rserpool/pool-engine';
import { poolHandleText, printable } from '@rserpool/wire';
import type { SessionFailure } from '@rserpool/wire';
import type { ServedSessionEndReason } from './served-session-types.ts';

type ServerSettings = Pick<ServedSessionOptions, 'host' | 'poolHandle'>;

const maxLoggedFailureLength = 1_000;

const uncommittedAdvice = {
  returned:
    "'serve' must pass every message to session.commit before it returns; if it has caught an error, throw that instead, and if it collects batches, use session.batches",
  sick: 'the server has sent its clients away because its health check failed, which is expected in an outage',
  drain:
    "a drain has cut 'serve' off, so give 'drain' more time, and check that 'serve' commits every message",
  close:
    "the session was closed, and 'serve' did not return in time; raise 'timing.closeTimeoutMs', and check that 'serve' commits every message",
} as const;

/** Why a session has ended with messages that were read but not committed. */
export type UncommittedCause = keyof typeof uncommittedAdvice;

/** All sessions of a server share one object of settings. */
const serversWithLateReplies = new WeakSet<ServerSettings>();

/** The log entries of a server's session, most of which report lost messages or work. */
export class SessionLog {
  readonly #settings: ServerSettings;
  readonly #peer: () => string;
  /** The events that were logged, of those that a session logs only once. */
  #logged: Set<string> | undefined;

  constructor(settings: ServerSettings, peer: () => string) {
    this.#settings = settings;
    this.#peer = peer;
  }

  write(level: LogLevel, event: string, text: string, fields = {}): void {
    const { host, poolHandle } = this.#settings;
    host.log(level, event, { text, pool: poolHandleText(poolHandle), user: this.#peer(), ...fields });
  }

  messagesNotRead(count: number, endReason: ServedSessionEndReason | undefined): void {
    const text = `the session ended (${endReason}) before the server had read ${count} of its messages`;
    if (count > 0) this.#warnOnce('messages not read', text);
  }

  messagesStillQueued(count: number): void {
    const text = `'serve' has yet to read ${count} messages of a session that has ended; they are lost if the process exits first, so give 'drain' more time`;
    if (count > 0) this.#warnOnce('messages still queued', text);
  }

  messagesNotDelivered(level: LogLevel, count: number, endReason: ServedSessionEndReason): void {
    const text = `the session ended (${endReason}) before the client had acknowledged ${count} of its messages; the 'end' event lists them`;
    if (count > 0) this.write(level, 'messages not delivered', text);
  }

  usedAfterReturn(text: string): void {
    this.#warnOnce('serve has returned', text);
  }

  messagesNotCommitted(count: number, cause: UncommittedCause): void {
    const text = `the session ended with ${count} of its messages read but not committed, so they can run again; ${uncommittedAdvice[cause]}`;
    if (count > 0) this.write('warn', 'messages not committed', text);
  }

  sessionFailed(failure: SessionFailure): void {
    this.write('warn', 'session failed', `'serve' has ended the session with ${failureText(failure)}`);
  }

  failureNotDelivered(failure: SessionFailure): void {
    const text = `session.fail was called after the session had ended here, so the client does not get ${failureText(failure)}; call it before you commit the last message`;
    this.#warnOnce('failure not delivered', text);
  }

  stateNotDelivered(): void {
    const text =
      "a state did not reach the client, because it was saved too long after the server's close, or a reply was dropped; the next server continues from an earlier state. Save after each message, and give 'drain' and 'processingTimeoutMs' more time";
    this.#warnOnce('state not delivered', text);
  }

  jobInterrupted(): void {
    const text =
      "the session was closed during a message that has saved several states; the next server must resume from the last delivered one, since it gets the message again only if that was a 'request'";
    this.#warnOnce('job interrupted', text);
  }

  workUnfinished(): void {
    const text =
      "the drain has ended before 'serve' returned; its work is lost if the process exits first, so raise the drain's timeout or 'processingTimeoutMs'; if 'serve' itself awaits the drain, remove that 'await'";
    this.write('warn', 'work unfinished', text);
  }

  workCancelled(): void {
    const cause = "the client closed the session, and its signal or a failed send then stopped 'serve'";
    const advice =
      "to finish such work, set or raise 'processingTimeoutMs'; session.send fails once that time is over or the loop has ended";
    this.write('warn', 'work cancelled', `${cause}; ${advice}`);
  }

  /** Clients leave all the time, so each server warns only once. */
  replyAfterClose(): void {
    if (serversWithLateReplies.has(this.#settings)) return;
    serversWithLateReplies.add(this.#settings);
    const text =
      "a message was sent after the client had closed, and is dropped; if that matters, check session.endReason before you send. The event 'end' lists such messages";
    this.write('warn', 'reply after close', text);
  }

  stateListenerSkipped(): void {
    const text =
      "a 'state' listener is not called, because it was attached after session.state or stateParts had been read; attach it before the first await of 'serve'";
    this.#warnOnce('state listener skipped', text);
  }

  #warnOnce(event: string, text: string): void {
    if (this.#logged?.has(event) === true) return;
    (this.#logged ??= new Set()).add(event);
    this.write('warn', event, text);
  }
}

/** The message can quote what the client has sent. */
function failureText({ code, message }: SessionFailure): string {
  return printable(`'${code}': ${message.slice(0, maxLoggedFailureLength)}`);
}
