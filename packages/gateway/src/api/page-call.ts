import type { ServerResponse } from 'node:http';
import {
  callFailures,
  diverged,
  historyNameOf,
  keyMarkOf,
  repeatsEffects,
  textOfValue,
  tokenNameOf,
  TransportError,
} from '@rserpool/core';
import type {
  CallFailure,
  CallObserver,
  CallOrder,
  CallOutcome,
  CallSession,
  PendingCall,
} from '@rserpool/core';
import { CallError } from 'rserpool';
import { type CallingPool, cookieOf, type Frame, frameType, tokenOf, wireKeyOf } from 'rserpool/internal';
import { shownOf, withoutAddresses } from './api-error.ts';
import type { Caller } from './callers.ts';
import type { PagePosition, ReadRequest } from './page-request.ts';

/** Pages wait five seconds for a sign of life, and nginx a minute. */
const signOfLifeMs = 2_000;
/** Behind a page's token, one for each call that has used up its key and got no token: only a call that succeeds makes a token younger. */
const spentMark = '~';
const needsHistories =
  "a gateway with compatibility '0.2' serves no pages: their retries would get other keys";
const start: PagePosition = { attempts: 0, items: 0, hasCheckpoint: false };

/**
 * Carries one request of a page's call: from the position that the page has, until the call or the connection ends.
 *
 * The gateway keeps nothing that counts. Each frame has the position and the token that belong to it, and the page takes both together. So an
 * item and its checkpoint share a frame, and whatever the servers have done beyond the page's last frame is done again, under the same keys.
 */
export class PageCall implements CallObserver {
  /** Resolves when the response has closed. */
  readonly ended: Promise<void>;
  readonly #pool: CallingPool;
  readonly #method: string;
  readonly #request: ReadRequest;
  readonly #response: ServerResponse;
  readonly #session: CallSession | undefined;
  /** The cookie in the page's token, and the marks behind that. */
  readonly #cookie: Uint8Array | undefined;
  readonly #marks: string;
  /** Undefined until the engine has taken the call. */
  #pending: PendingCall | undefined;
  /** As the page has it once the frames so far have arrived. */
  #position: PagePosition;
  /** Gathers what arrives in one turn of the event loop. */
  #frame: Frame | undefined;
  #isStream = false;
  /** The handler uses the state, so its items are void if that changes. */
  #isPaced = false;
  /** The call has come again to where its reader has left. */
  #hasLeft = false;
  #isOver = false;

  constructor(
    pool: CallingPool,
    method: string,
    caller: Caller,
    request: ReadRequest,
    response: ServerResponse,
  ) {
    const { token, position = start, tries } = request;
    const [bare = ''] = token?.split(spentMark, 1) ?? [];
    const cookie = cookieOf(bare);
    const history = cookie && historyNameOf(cookie);
    const attempts = Math.max(position.attempts, tries);
    const signs = setInterval(() => response.writableNeedDrain || this.#add({}), signOfLifeMs);
    this.#pool = pool;
    this.#method = method;
    this.#request = request;
    this.#response = response;
    this.#cookie = cookie;
    this.#marks = token?.slice(bare.length) ?? '';
    this.#session = token === undefined ? undefined : pool.client.session(cookie && { cookie });
    this.#position = { ...position, attempts, history };
    this.ended = new Promise((resolve) => {
      response.on('close', () => {
        this.#isOver = true;
        clearInterval(signs);
        if (this.#session === undefined) this.#pending?.cancel();
        else this.#session.close();
        resolve();
      });
    });
    response.on('drain', () => this.#giveCredit());
    // Before the call: a browser that has had a head does not repeat the request by itself.
    beginFrames(response);
    const notDone = attempts > 0 ? undefined : false;
    if (pool.rules.maxVersion !== undefined)
      this.#fail({ code: 'invalid-argument', message: needsHistories }, notDone);
    else if (token === '') this.#session?.call({ method, isSave: true }, this);
    else if (token !== undefined && cookie === undefined)
      this.#fail({ code: callFailures.stateRefused, message: 'this is not the token of a session' }, notDone);
    else if (position.history !== history && repeatsEffects(position.resume, position.items))
      // No server has seen which fields the other call has changed, and a charge with another input would be a second one.
      this.#fail(diverged(method, position.items), undefined);
    else {
      try {
        this.#pending = (this.#session ?? pool.client).call(this.#orderOf(caller), this);
      } catch (thrown) {
        if (!(thrown instanceof TransportError)) throw thrown;
        this.#fail({ code: 'invalid-argument', message: `${method}: ${thrown.message}` }, notDone);
      }
    }
  }

  onStream(): void {
    if (this.#isStream) return;
    this.#isStream = true;
    this.#pending?.expectStream();
    // Other calls may move the history from now on, so the page has to know the key that was made of it.
    this.#position = { ...this.#position, key: this.#historyKey };
    // Apart from the first item, which the page takes only when its reader asks.
    this.#add({ stream: true, position: JSON.stringify(this.#position) });
    this.#flush();
  }

  onItem(value: unknown): void {
    this.onStream();
    const before = this.#position;
    const { position, paced } = this.#pending ?? {};
    this.#isPaced = paced !== undefined;
    if (before.leftAt !== undefined) {
      this.#hasLeft = position?.checksum === before.leftAt;
      this.#pending?.cancel(position?.items);
      return;
    }
    if (this.#frame?.item !== undefined) this.#flush();
    const leave = paced === 'changed' && { leave: JSON.stringify({ ...before, leftAt: position?.checksum }) };
    // Servers of 0.2 do not say whether a call has had an effect.
    const hasEffect = before.history === undefined || repeatsEffects(position?.resume, position?.items ?? 0);
    this.#addValue('item', value, { ...leave, ...(hasEffect && this.#spent), ...this.#advance() });
  }

  /** The journal would be lost with this gateway, and recorded steps would run again. */
  onJournal(): void {
    this.#pending?.cancel();
    const message = `${this.#method}: a page cannot call a method with steps, since it holds no journal`;
    this.#fail({ code: 'invalid-argument', message }, false);
  }

  onCommit(): void {
    if (this.#position.leftAt === undefined) this.#add({ ...this.#commit(), ...this.#advance() });
  }

  onEnd(outcome: CallOutcome): void {
    if (this.#isOver) return;
    if ('saved' in outcome) {
      if (this.#session !== undefined) this.#pool.onSaved(this.#session);
      this.#add({ first: tokenOf(outcome.saved) });
    } else if ('result' in outcome) {
      if (this.#position.leftAt === undefined || this.#hasLeft) this.#addValue('result', outcome.result, {});
      else this.#fail(diverged(this.#method, this.#position.items + 1), undefined);
    } else if (this.#isOurSave(outcome.failure) && 'fresh' in Object(this.#request.input))
      this.#fail({ code: 'invalid-argument', message: 'save: a page cannot begin a new history' }, false);
    else if (this.#cookie !== undefined && this.#isOurSave(outcome.failure))
      this.#add({ result: textOfValue(tokenOf(this.#cookie), 'token') }); // as it is: only a call that passes the hooks makes a token younger
    else if (!isOfThisGateway(outcome.failure)) {
      if (outcome.failure.isReply === true && outcome.isRead !== true) this.#add(this.#spent);
      this.#fail(outcome.failure, outcome.done);
    }
    this.#end();
  }

  get #spent(): Frame {
    return this.#cookie === undefined ? {} : { spent: spentMark };
  }

  get #historyKey(): string | undefined {
    return this.#session !== undefined && (this.#request.key ?? '') === '' ? this.#pending?.key : undefined;
  }

  #orderOf(caller: Caller): CallOrder {
    const { id, input, key, leftMs, firm } = this.#request;
    const { name, host, rules } = this.#pool;
    const cookie = this.#cookie;
    let wireKey = cookie === undefined ? wireKeyOf(name, `page/${id}`) : this.#position.key;
    if (key !== undefined && key !== '')
      wireKey = wireKeyOf(name, caller.scoped(key), cookie && keyMarkOf(cookie));
    else if (cookie !== undefined && this.#marks !== '')
      wireKey ??= `${historyNameOf(cookie) ?? tokenNameOf(cookie)}/${this.#marks.length + 1}`;
    return {
      method: this.#method,
      isByName: true,
      input: rules.codec.encode(input, 'input'),
      meta: caller.meta,
      key: wireKey,
      deadlineMs: host.nowMs() + (leftMs ?? Infinity),
      isDeadlineExplicit: firm === true,
      continues: this.#position,
    };
  }

  #isOurSave({ code }: CallFailure): boolean {
    return (
      this.#method === 'save' && code === callFailures.unknownMethod && !this.#pool.client.survey.hasOwnSave
    );
  }

  #advance(): Frame {
    this.#position = { ...this.#position, ...this.#pending?.position, key: this.#historyKey };
    return { position: JSON.stringify(this.#position) };
  }

  /** @param isWanted false: only if the state has changed */
  #commit(isWanted = true): Frame {
    const cookie = this.#session?.cookie;
    if (cookie === undefined) return {};
    const history = historyNameOf(cookie);
    const changed = history === undefined || history !== this.#position.history;
    if (!changed && !isWanted) return {};
    this.#position = { ...this.#position, history };
    const isSameHistory = !changed && history === (this.#cookie && historyNameOf(this.#cookie));
    const token = tokenOf(cookie) + (isSameHistory ? this.#marks : '');
    // A reader that leaves at this frame's item has nothing left to commit.
    return { token, bound: true, leave: undefined, ...(changed && { changed }) };
  }

  #addValue(name: 'item' | 'result', value: unknown, more: Frame): void {
    try {
      const text = textOfValue(this.#pool.rules.receive(value, name), name);
      // A stream that has changed nothing need not run again for the sake of a younger token.
      this.#add({ ...more, ...(name === 'result' && this.#commit(!this.#isStream)), [name]: text });
    } catch (thrown) {
      if (!(thrown instanceof TransportError)) throw thrown;
      this.#fail({ code: callFailures.notData, message: thrown.message }, undefined);
    }
  }

  #fail(failure: CallFailure, done: boolean | undefined): void {
    const call = { target: { pool: this.#pool }, method: this.#method };
    const { code, message, data } = shownOf(
      withoutAddresses(CallError.from(failure, done, call)),
      this.#pool.host.log,
    );
    this.#add({
      error: { code, message, data: data === undefined ? data : textOfValue(data, 'data'), done },
    });
    this.#end();
  }

  #add(more: Frame): void {
    if (this.#frame === undefined) setImmediate(() => this.#flush());
    this.#frame = { ...this.#frame, ...more };
  }

  #flush(): void {
    const frame = this.#frame;
    this.#frame = undefined;
    if (frame === undefined || this.#isOver) return;
    // The server has to hear of the credit after the frame, but not inside a callback of the engine.
    if (this.#response.write(lineOf(this.#isPaced ? { ...frame, bound: true } : frame)))
      queueMicrotask(() => this.#giveCredit());
  }

  #giveCredit(): void {
    if (!this.#isOver && !this.#response.writableNeedDrain) this.#pending?.giveCredit(this.#position.items);
  }

  #end(): void {
    this.#flush();
    this.#isOver = true;
    this.#response.end();
  }
}

/** Ends a request of a page whose call the gateway does not make. Nobody knows what earlier requests have done. */
export function refusePage(response: ServerResponse, { code, message }: CallError): void {
  beginFrames(response);
  response.end(lineOf({ error: { code, message } }));
}

function beginFrames(response: ServerResponse): void {
  // Without the second header, nginx would collect the frames.
  response.writeHead(200, { 'Content-Type': frameType, 'X-Accel-Buffering': 'no' }).flushHeaders();
}

function lineOf(frame: Frame): string {
  return `${JSON.stringify(frame)}\n`;
}

/** The gateway is closing, or has lost a server as it took a stream back. The page tries again. */
function isOfThisGateway({ code, isReply }: CallFailure): boolean {
  return isReply !== true && (code === callFailures.closed || code === callFailures.withdrawn);
}
