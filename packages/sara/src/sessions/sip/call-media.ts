import { isUnroutable } from '@rserpool/runtime/private-addresses';
import { isNumeric } from '../address.ts';
import { isOver } from '../call.ts';
import type { Call, MediaEnd, Side, Stream } from '../call.ts';
import type { DispatcherOptions } from '../protocol.ts';
import { movedEnd } from '../streams.ts';
import { headerOf } from '../text-message.ts';
import { firstNegotiation, mediaDialog } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import { earlierHops } from './earlier-hops.ts';
import { announcedBy, negotiates } from './offer-answer.ts';
import type { DescribedStream, Description } from './offer-answer.ts';
import { descriptionIn, mediaTargets, withMediaPorts } from './session-description.ts';
import { parseUri, uriOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** Streams of one call. */
const maxStreams = 32;

/** The offer or answer in a message. */
export interface Sdp {
  readonly place: readonly [start: number, end: number];
  /** See {@link mediaTargets}. */
  readonly targets: readonly (DescribedStream | undefined)[];
  readonly description: Description;
}

export function sdpOf(message: SipMessage): Sdp | undefined {
  const place = message.body !== '' && negotiates(message) ? descriptionIn(message) : undefined;
  if (place === undefined) return undefined;
  const targets = mediaTargets(message.body.slice(place[0], place[1]));
  return { place, targets, description: targets.map((target) => target ?? {}) };
}

/** Whether a body has ICE and DTLS. A browser needs both (RFC 8835), and the relay removes ICE. */
export function isWebRtc({ body }: SipMessage): boolean {
  return /^a=ice-ufrag:/m.test(body) && /^a=fingerprint:/m.test(body);
}

/** Whether media that the dispatcher cannot hear may outlive the server, since the SDP names another machine. */
export function bypassesServer(call: Call): boolean {
  const { server = [] } = mediaDialog(call)?.media.agreed ?? {};
  return call.isBypassed === true && server.every(({ rtp }) => rtp?.host !== call.server.host);
}

/** The call with ports for at least `count` streams; undefined if there are none. */
export function withStreams(
  call: Call,
  count: number,
  take: () => number | undefined,
  free: (port: number) => void,
): Call | undefined {
  if (count <= call.streams.length || isOver(call)) return call;
  if (count > maxStreams) return undefined;
  const streams = [...call.streams];
  while (streams.length < count) {
    const port = take();
    if (port === undefined) {
      for (const taken of streams.slice(call.streams.length)) free(taken.port);
      return undefined;
    }
    streams.push({ port, client: {}, server: {} });
  }
  return { ...call, streams };
}

/** The call with its streams going where its offers and answers say. */
export function withNegotiatedMedia(call: Call, options: DispatcherOptions): Call {
  const { address, advertisedHost, mediaLatching = 'nearby' } = options;
  if (call.streams.length === 0 || isOver(call)) return call;
  const dialog = mediaDialog(call);
  const media = dialog?.media ?? firstNegotiation(call);
  const endOf = (stream: Stream, side: Side, index: number): MediaEnd => {
    const announced = announcedBy(media, side, index);
    const end = stream[side];
    if (announced === undefined) return end;
    const natOf = (host: string): string | undefined =>
      side === 'client' ? natHost(call, dialog, host) : undefined;
    // Many NATs keep the port, so a phone that has not sent yet may well hear us at its public address.
    const reach = (host: string): string => (host === advertisedHost ? address.host : (natOf(host) ?? host));
    // A phone's packets may come before its SDP. Behind NAT, the port that they have shown is the better one.
    const host = announced.rtp?.host;
    const isLearned =
      end.announced === undefined &&
      host !== undefined &&
      host !== end.rtp?.host &&
      reach(host) === end.rtp?.host;
    const isOpen = mediaLatching !== 'signalled' && natOf(host ?? '') !== undefined;
    return isLearned
      ? { ...end, announced }
      : movedEnd(end, announced, reach, isOpen ? mediaLatching : undefined);
  };
  const streams = call.streams.map((stream, index) => ({
    port: stream.port,
    client: endOf(stream, 'client', index),
    server: endOf(stream, 'server', index),
  }));
  return { ...call, streams };
}

/** The outer address of a client, if a host in its SDP is its own behind NAT, and not that of a media gateway. */
function natHost(call: Call, dialog: Dialog | undefined, host: string): string | undefined {
  const { client, isFlow, request } = call;
  if (host === client.host || !isUnroutable(host)) return undefined;
  const phone = earlierHops(call).at(-1);
  if (phone?.named === host && phone.seenAt !== host && isNumeric(phone.seenAt)) return phone.seenAt;
  const contact = dialog?.client.uri ?? uriOf(headerOf({ headers: request }, 'Contact'));
  const isBehindNat = !isUnroutable(client.host) || (isFlow === true && parseUri(contact)?.host === host);
  return isBehindNat ? client.host : undefined;
}

/** The body of a message that tells its receiver to send the streams to the dispatcher at `host`. */
export function relayedBody(
  body: string,
  { place, targets }: Sdp,
  { streams }: Call,
  receiver: Side,
  host: string,
): string {
  const ports = targets.map((target, index) => {
    const stream = streams[index];
    // The server sends to the third and fourth port, the client to the others.
    return target && stream && stream.port + (receiver === 'server' ? 2 : 0);
  });
  const [start, end] = place;
  const ours = withMediaPorts(body.slice(start, end), host, ports);
  if (start === 0) return ours;
  const partStart = Math.max(0, body.lastIndexOf('\r\n--', start));
  const head = body
    .slice(partStart, start)
    .replace(
      /^(content-length\s*:\s*)(\d+)/im,
      (_line, name: string, length: string) => `${name}${Number(length) + ours.length - (end - start)}`,
    );
  return body.slice(0, partStart) + head + ours + body.slice(end);
}
