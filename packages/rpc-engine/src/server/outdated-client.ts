import { callFailures, upgradeAdvice } from '../call-failures.ts';
import type { CallRequest, Hello } from '../call-messages.ts';
import type { ClientLink } from './client-link.ts';

/** A client that speaks only an earlier version of the format. None of its calls runs, and it is told why in a way that it understands. */
export class OutdatedClient {
  readonly version: number;
  readonly #link: ClientLink;
  /** In version 1, an answer counts only if it names the state that its client holds. */
  readonly #state: number;

  constructor(link: ClientLink, { version = 1, state }: Hello) {
    this.version = version;
    this.#link = link;
    this.#state = state;
    const text = `a client speaks version ${version} of the format of calls, so its calls are rejected. ${upgradeAdvice}`;
    link.options.host.log('warn', 'old client', { text, peer: link.connection.remote });
  }

  /** A client that is sent away tries the pool's other servers. If none takes it, its call fails with the reason as its message. */
  refuse(request: CallRequest): void {
    const reason = `this client is too old for the server. ${upgradeAdvice}`;
    if (request.type === 'open') this.#link.send({ type: 'away', id: request.session, reason, begun: [] });
    if (request.type !== 'call' || request.session !== undefined) return;
    if (this.version > 1) this.#link.send({ type: 'away', id: request.id, reason, begun: [] });
    else {
      const failure = JSON.stringify({ code: callFailures.failed, message: reason });
      this.#link.send({ type: 'error', id: request.id, state: this.#state }, failure);
    }
  }
}
