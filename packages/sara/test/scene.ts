import { addressText } from '../src/sessions/address.ts';
import type { Address, SipAddress } from '../src/sessions/address.ts';
import type { Side } from '../src/sessions/call.ts';
import { audio, own, phone, request, response, servers, TestDispatcher } from './signalling.ts';
import type { Request, Sent } from './signalling.ts';

export const [one = { elementId: 0, ...own }, two = one] = servers;
export const ear = { host: phone.host, port: 40_000 };
export const voice = { host: one.host, port: 50_000 };
/** Where a phone behind NAT believes to be, and where its messages come from. */
export const inside = { host: '192.168.7.31', port: 5060 };
export const outside = { host: '198.51.100.7', port: 61_000 };

/** First line and receiver of each message. */
export function linesOf(sent: readonly Sent[]): readonly string[] {
  return sent.map(({ to, message }) => `${message.status ?? message.method} to ${addressText(to)}`);
}

interface Reply {
  readonly tag?: string;
  readonly body?: string;
  readonly headers?: string;
}

/** A dispatcher, and short ways to talk through it. */
export class Scene extends TestDispatcher {
  /** @returns the first message that the dispatcher sends because of a request, by default of the phone */
  ask(method: string, given: Partial<Request> = {}, source = given.from ?? phone): Sent {
    return first(this.take(request({ method, from: phone, ...given }), source));
  }

  /** The server asks within the dialog of {@link call}. */
  askBack(method: string, given: Partial<Request> = {}): Sent {
    return this.ask(method, { from: one, fromTag: 'ben', toTag: 'anna', ...given });
  }

  /** The receiver of a request answers it. */
  reply(
    asked: Sent,
    status: number,
    { tag = asked.message.toTag || 'ben', body, headers = '' }: Reply = {},
  ): Sent {
    return first(
      this.take(response(asked, `${status} Status`, tag, body).replace('\n', `\n${headers}`), asked.to),
    );
  }

  /** An answered call with audio. @returns its INVITE */
  call(given: Partial<Request> = {}, source?: SipAddress): Sent {
    const invite = this.ask('INVITE', { body: audio(ear), ...given }, source);
    this.reply(invite, 200, { body: audio(voice) });
    return invite;
  }

  /** Where a packet of the first stream goes that a side sends. */
  speak(side: Side, from: Address): Address | undefined {
    return this.dispatcher.calls.route(
      side === 'client' ? 20_004 : 20_006,
      from,
      this.dispatcher.host.isTrunk,
    )?.to;
  }

  /** @returns what the dispatcher sends meanwhile */
  wait(ms: number): readonly Sent[] {
    this.sent.length = 0;
    this.clock.runFor(ms);
    return [...this.sent];
  }
}

export function first([sent]: readonly Sent[]): Sent {
  if (sent === undefined) throw new Error('the dispatcher has sent nothing');
  return sent;
}
