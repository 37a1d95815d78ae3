import { isNumeric, isPort } from '../address.ts';
import { headerOf } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import type { DescribedStream } from './offer-answer.ts';

/** The lines of a session description before its first stream, and those of each stream (RFC 8866 section 5). */
function sectionsOf(description: string): readonly (readonly string[])[] {
  return description.split(/\r?\n(?=m=)/).map((section) => section.split(/\r?\n/));
}

/** The value of the first line that begins with this; undefined if there is none. */
function valueOf(lines: readonly string[], beginning: string): string | undefined {
  return lines.find((line) => line.startsWith(beginning))?.slice(beginning.length);
}

/** Machine in a value such as `IN IP4 10.0.0.1/127`. */
function hostIn(connection: string | undefined): string | undefined {
  return /^IN IP[46] ([^\s/]+)/i.exec(connection ?? '')?.[1];
}

/** RFC 8866 section 6.7. */
function directionIn(lines: readonly string[]): string | undefined {
  return lines.find((line) => /^a=(?:sendrecv|sendonly|recvonly|inactive)\b/i.test(line));
}

/**
 * Where one side takes the streams that it offers or accepts, in their order.
 * @returns undefined for a stream that does not come over UDP now: it is refused, on hold, or uses TCP. One without addresses goes to where its packets
 * come from.
 */
export function mediaTargets(description: string): readonly (DescribedStream | undefined)[] {
  const [session = [], ...streams] = sectionsOf(description);
  return streams.map((lines) => {
    const [kind, port = '', protocol = ''] = lines[0]?.split(' ') ?? [];
    const host = hostIn(valueOf(lines, 'c=') ?? valueOf(session, 'c='));
    const isOnHold = host === '0.0.0.0' || host === '::'; // as RFC 2543 had it
    const rtp = Number.parseInt(port);
    if (isOnHold || !(rtp > 0 && rtp < 0xffff) || /^TCP/i.test(protocol)) return undefined;
    const isTwoWayAudio =
      kind === 'm=audio' && (directionIn(lines) ?? directionIn(session) ?? 'a=sendrecv') === 'a=sendrecv';
    if (host === undefined || !isNumeric(host)) return { isTwoWayAudio }; // nobody looks a name up for each packet
    const [, rtcp = rtp + 1, other] = /^(\d{1,5})(.*)/.exec(valueOf(lines, 'a=rtcp:') ?? '') ?? []; // RFC 3605
    return {
      rtp: { host, port: rtp },
      rtcp: { host: hostIn(other?.trim()) ?? host, port: isPort(Number(rtcp)) ? Number(rtcp) : rtp + 1 },
      isTwoWayAudio,
    };
  });
}

/** Candidates of ICE would lead around the dispatcher. */
const ofIce = /^a=(?:ice-|candidate:|remote-candidates:|end-of-candidates)/;

/**
 * The description with other ports for its streams, all at one address.
 * @param ports for each stream; undefined leaves it as it is
 */
export function withMediaPorts(
  description: string,
  host: string,
  ports: readonly (number | undefined)[],
): string {
  const place = `IN IP${host.includes(':') ? 6 : 4} ${host}`;
  const [session = [], ...streams] = sectionsOf(description);
  const common = valueOf(session, 'c=');
  const isMoved = ports.some((port) => port !== undefined);
  const changed = streams.map((lines, index) => {
    const port = ports[index];
    if (port !== undefined) return relayed(lines, port, place);
    return isMoved ? withConnection(lines, common) : lines;
  });
  const head = session
    .filter((line) => !ofIce.test(line))
    .map((line) => (isMoved && line.startsWith('c=') ? `c=${place}` : line));
  return [head, ...changed].flat().join('\r\n');
}

/** A stream that goes through the dispatcher. */
function relayed([first = '', ...others]: readonly string[], port: number, place: string): readonly string[] {
  const [, rtpPort] = first.split(' ', 2);
  const changed = others
    .filter((line) => !ofIce.test(line))
    .map((line) => {
      if (line.startsWith('c=')) return `c=${place}`;
      if (!line.startsWith('a=rtcp:')) return line;
      const [rtcpPort] = line.slice('a=rtcp:'.length).split(' ', 1);
      return `a=rtcp:${rtcpPort === rtpPort ? port : port + 1} ${place}`; // the same with RFC 5761
    });
  return [first.replace(/ \S+/, ` ${port}`), ...changed];
}

/** A stream that stays where the whole session was. */
function withConnection(lines: readonly string[], common: string | undefined): readonly string[] {
  const [first = '', ...others] = lines;
  const isRefused = /^\S+ 0 /.test(first);
  if (common === undefined || isRefused || valueOf(others, 'c=') !== undefined) return lines;
  const titles = others.filter((line) => line.startsWith('i=')); // they come first
  return [first, ...titles, `c=${common}`, ...others.filter((line) => !titles.includes(line))];
}

/** Where the session description is in a body, which may have other parts, such as a location (RFC 5621); undefined if there is none. */
export function descriptionIn(message: TextMessage): readonly [start: number, end: number] | undefined {
  const { body } = message;
  const type = headerOf(message, 'Content-Type');
  if (body !== '' && /^application\s*\/\s*sdp\b/i.test(type)) return [0, body.length];
  const part = /^multipart\s*\//i.test(type)
    ? /^content-type\s*:\s*application\s*\/\s*sdp\b/im.exec(body)
    : null;
  const headEnd = part === null ? -1 : body.indexOf('\r\n\r\n', part.index);
  const end = body.indexOf('\r\n--', headEnd + 4);
  return headEnd < 0 || end < 0 ? undefined : [headEnd + 4, end];
}
