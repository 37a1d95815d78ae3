import { until } from '@rserpool/testkit/until';
import { Inviter, Registerer, SessionState, URI, UserAgent } from 'sip.js';
import type { Session, SessionDescriptionHandler } from 'sip.js';
import { expect, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { audioDescription } from '../../src/demo/answering-server.ts';

const domain = 'sara.example';
/** By the URL of their WebSocket. */
const phones = new Map<string, SipJsPhone>();

/** In place of a browser's. It answers pings and sends none, too. */
class PhoneSocket extends WebSocket {
  constructor(url: string, protocol: string) {
    const phone = phones.get(url);
    super(url, protocol, { localAddress: phone?.sourceHost, rejectUnauthorized: false });
    this.on('close', (code) => phone?.closeCodes.push(code));
  }
}

/** Offers and accepts audio without sending any, since it would bypass the dispatcher anyway. */
const withoutAudio = (): SessionDescriptionHandler => ({
  getDescription: () =>
    Promise.resolve({
      contentType: 'application/sdp',
      body: audioDescription({ host: '127.0.0.9', port: 9 }),
    }),
  hasDescription: () => true,
  setDescription: () => Promise.resolve(),
  sendDtmf: () => false,
  close: () => undefined,
});

/** The `UserAgent` of SIP.js, which answers calls by itself. */
export class SipJsPhone {
  readonly agent: UserAgent;
  readonly closeCodes: number[] = [];
  /** Of its next connection. */
  sourceHost = '127.0.0.1';
  session: Session | undefined;
  readonly #uri: URI;
  readonly #registerer: Registerer;

  constructor(user: string, origin: string) {
    const server = `${origin}/${user}`;
    vi.stubGlobal('WebSocket', PhoneSocket);
    phones.set(server, this);
    this.#uri = new URI('sip', user, domain);
    this.agent = new UserAgent({
      uri: this.#uri,
      authorizationPassword: 'secret',
      transportOptions: { server, connectionTimeout: 60 },
      sessionDescriptionHandlerFactory: withoutAudio,
      logBuiltinEnabled: false,
      delegate: {
        onInvite: (invitation) => {
          this.session = invitation;
          void invitation.accept();
        },
      },
    });
    this.#registerer = new Registerer(this.agent);
    onTestFinished(() => this.agent.transport.dispose());
  }

  /** Connects if it has no connection, and registers. */
  async register(): Promise<this> {
    await this.agent.start();
    await this.agent.reconnect();
    await new Promise(
      (onAccept, onReject) => void this.#registerer.register({ requestDelegate: { onAccept, onReject } }),
    );
    return this;
  }

  /** @returns the status of the final response */
  dial(callee: SipJsPhone): Promise<number | undefined> {
    const inviter = (this.session = new Inviter(this.agent, callee.#uri));
    return new Promise((resolve) => {
      void inviter.invite({
        requestDelegate: {
          onAccept: () => resolve(200),
          onReject: ({ message }) => resolve(message.statusCode),
        },
      });
    });
  }

  async call(callee: SipJsPhone): Promise<void> {
    expect(await this.dial(callee)).toBe(200);
    // This request follows the ACK, so afterwards nothing of the call is under way.
    await new Promise(
      (onAccept, onReject) => void this.session?.info({ requestDelegate: { onAccept, onReject } }),
    );
  }

  untilHungUp(): Promise<void> {
    return until(() => expect(this.session?.state).toBe(SessionState.Terminated));
  }
}
