// A second way to the active dispatcher: a datagram to the virtual IP. It is a SIP OPTIONS.
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:dgram';
import { openLine } from '../availability/probe-lines.ts';
import type { Line } from '../availability/probe-lines.ts';
import { addressText, isPort } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';
import { ownTag } from '../sessions/sip/own-messages.ts';
import { headerOf, parseMessage, writeMessage } from '../sessions/text-message.ts';
import type { ProbeResult } from './partnership-events.ts';

const firstLine = 'OPTIONS sip:partner.sara.invalid SIP/2.0';
const firstBytes = Buffer.from(firstLine);
/** A socket that was opened while this host had the virtual IP sends from there. It is replaced after so many unanswered probes. */
const maxUnansweredLocally = 2;

/** Asks whether a dispatcher serves at the virtual IP. One that is dead, hangs or stands by does not answer. */
export class AddressProbe {
  readonly #address: Address;
  readonly #onResult: (result: ProbeResult) => void;
  /** An answer has to repeat this, so that only a host that gets the probes can delay a takeover. */
  readonly #callId = randomUUID();
  #line: Line | undefined;
  #unansweredLocally = 0;

  constructor(address: Address, onResult: (result: ProbeResult) => void) {
    this.#address = address;
    this.#onResult = onResult;
  }

  ask(): void {
    if (this.#unansweredLocally >= maxUnansweredLocally) this.close();
    this.#line?.ask();
    this.#line ??= openLine(this.#address, (_to, own) => this.#question(own), {
      onAnswer: (data) => {
        const isOfDispatcher = data?.includes(this.#callId) === true && data.includes(`;tag=${ownTag}`);
        if (!isOfDispatcher) return;
        this.#unansweredLocally = 0;
        this.#onResult('served');
      },
      onClosed: () => this.#onResult('closed'),
      onFailure: () => undefined, // the same as no answer
    });
  }

  close(): void {
    this.#line?.close();
    this.#line = undefined;
    this.#unansweredLocally = 0;
  }

  #question(own: Address): Uint8Array {
    if (own.host === this.#address.host) this.#unansweredLocally++;
    const id = randomUUID();
    return writeMessage({
      start: firstLine,
      headers: [
        ['Via', `SIP/2.0/UDP ${addressText(own)};branch=z9hG4bK${id};rport`],
        ['From', `<sip:${addressText(own)}>;tag=${id}`],
        ['To', '<sip:partner.sara.invalid>'],
        ['Call-ID', this.#callId],
        ['CSeq', '1 OPTIONS'],
        ['Max-Forwards', '70'],
      ],
      body: '',
    });
  }
}

/**
 * Reads the datagrams that come to the virtual IP, and answers the partner's probes among them.
 * @param onProbe returns whether to answer
 * @param onOther gets all other datagrams
 */
export function answerProbes(
  socket: Socket,
  onProbe: () => boolean,
  onOther?: (data: Buffer, from: Address) => void,
): Socket {
  return socket.on('message', (data, { address: host, port }) => {
    const answer = answerFor(data);
    if (answer === undefined) onOther?.(data, { host, port });
    else if (isPort(port) && onProbe()) socket.send(answer, port, host);
  });
}

/** @returns undefined for what is no probe. An answer is never longer than its probe, so it cannot amplify a flood */
function answerFor(data: Buffer): Uint8Array | undefined {
  const probe = firstBytes.every((byte, index) => data[index] === byte) ? parseMessage(data) : undefined;
  if (probe === undefined) return undefined;
  const answer = writeMessage({
    start: 'SIP/2.0 200 OK',
    headers: [
      ['To', `${headerOf(probe, 'To')};tag=${ownTag}`],
      ['Call-ID', headerOf(probe, 'Call-ID')],
    ],
    body: '',
  });
  return answer.length <= data.length ? answer : undefined;
}
