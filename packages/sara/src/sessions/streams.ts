import { isSameAddress } from './address.ts';
import type { Address } from './address.ts';
import { otherSide } from './call.ts';
import type { Call, MediaAddresses, MediaEnd } from './call.ts';

/** Whose packets come to the four ports of a stream, and of which kind. */
export const portUses = [
  { side: 'client', kind: 'rtp' },
  { side: 'client', kind: 'rtcp' },
  { side: 'server', kind: 'rtp' },
  { side: 'server', kind: 'rtcp' },
] as const;

/** What comes to a port from one address, and goes on to another. */
export interface Flow {
  readonly port: number;
  readonly from: Address | undefined;
  /** Undefined unless there is exactly one. */
  readonly to: Address | undefined;
}

/** The flows of all ports of a call, as far as they are known. */
export function flowsOf({ streams }: Call): readonly Flow[] {
  return streams.flatMap((stream) =>
    portUses.map(({ side, kind }, offset) => {
      const other = stream[otherSide(side)];
      const to = secondAddress(other, kind) === undefined ? other[kind] : undefined;
      return { port: stream.port + offset, from: stream[side][kind], to };
    }),
  );
}

/**
 * A side that sends from the announced host, but another port, may listen at either: at the announced port if it uses two
 * sockets, at the other one if NAT has changed it. Nothing tells which, so it gets each packet at both.
 */
export function secondAddress(end: MediaEnd, kind: keyof MediaAddresses): Address | undefined {
  const announced = end.announced?.[kind];
  const learned = end[kind];
  return announced?.host === learned?.host && announced?.port !== learned?.port ? announced : undefined;
}

/**
 * One end of a stream after its side has described it. What was learned about an address holds as long as the address does.
 * @param reach where an announced host is probably reached, until a packet shows it
 * @param firstSource of an end that is new
 */
export function movedEnd(
  end: MediaEnd,
  announced: MediaAddresses,
  reach: (host: string) => string,
  firstSource: MediaEnd['firstSource'],
): MediaEnd {
  const isSame = (known: MediaEnd | undefined): known is MediaEnd =>
    known?.announced !== undefined &&
    isSameAddress(known.announced.rtp, announced.rtp) &&
    isSameAddress(known.announced.rtcp, announced.rtcp);
  const { former, ...present } = end;
  if (isSame(end)) return end;
  if (isSame(former) && announced.rtp !== undefined) return { ...former, former: present };
  const { rtp, rtcp } = announced;
  const moved: MediaEnd =
    rtp === undefined || rtcp === undefined
      ? { announced: {} }
      : {
          rtp: { host: reach(rtp.host), port: rtp.port },
          rtcp: { host: reach(rtcp.host), port: rtcp.port },
          announced: { rtp, rtcp },
          ...(firstSource && { firstSource }),
        };
  return present.rtp === undefined ? moved : { ...moved, former: present };
}
