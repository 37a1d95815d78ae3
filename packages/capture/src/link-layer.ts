import type { CapturedPacket, Note } from './captured-packet.ts';
import { dataView } from './captured-packet.ts';

const EtherType = { ipv4: 0x0800, ipv6: 0x86dd, mpls: 0x8847, mplsMulticast: 0x8848, pppoe: 0x8864 } as const;
/** Protocol numbers of PPP. */
const Ppp = { ipv4: 0x0021, ipv6: 0x0057 } as const;
/** 802.1Q, 802.1ad and its predecessor. A tag has four bytes, and ends with the next type. */
const vlanTypes: ReadonlySet<number> = new Set([0x8100, 0x88a8, 0x9100]);
/** AF_INET, which is the same everywhere, and AF_INET6 of Linux, NetBSD, FreeBSD, macOS and Windows. */
const ipFamilies: ReadonlySet<number> = new Set([2, 10, 23, 24, 28, 30]);

/**
 * Returns the IP packet in a captured packet; undefined for other network protocols, such as ARP. For an unknown or truncated link layer, it
 * also adds a note.
 */
export function networkPacket(packet: CapturedPacket, note: Note): Uint8Array | undefined {
  const { data, linkType } = packet;
  switch (linkType) {
    case 0: // NULL: address family in the byte order of the capturing machine
    case 108: // LOOP: the same in network byte order
      return loopback(data, note);
    case 1: // Ethernet
      return typed(data, 12, 14, note);
    case 12: // RAW on some systems
    case 14:
    case 101: // RAW
    case 228: // IPV4
    case 229: // IPV6
      return data;
    case 113: // LINUX_SLL
      return typed(data, 14, 16, note);
    case 276: // LINUX_SLL2
      return typed(data, 0, 20, note);
    default:
      note(
        `link type ${linkType} is not supported: capture on an Ethernet or cooked ("any") interface`,
        'link-type',
      );
      return undefined;
  }
}

function loopback(data: Uint8Array, note: Note): Uint8Array | undefined {
  if (data.length < 4) {
    note('link layer header truncated');
    return undefined;
  }
  const view = dataView(data);
  const isIp = ipFamilies.has(view.getUint32(0, true)) || ipFamilies.has(view.getUint32(0, false));
  return isIp ? data.subarray(4) : undefined;
}

/** Reads a header with an EtherType, and any VLAN tags, MPLS labels or PPPoE session between it and the IP packet. */
function typed(
  data: Uint8Array,
  typeOffset: number,
  headerBytes: number,
  note: Note,
): Uint8Array | undefined {
  if (data.length < headerBytes) {
    note('link layer header truncated');
    return undefined;
  }
  let type = dataView(data).getUint16(typeOffset);
  let rest = data.subarray(headerBytes);
  while (vlanTypes.has(type)) {
    if (rest.length < 4) {
      note('link layer header truncated');
      return undefined;
    }
    type = dataView(rest).getUint16(2);
    rest = rest.subarray(4);
  }
  switch (type) {
    case EtherType.ipv4:
    case EtherType.ipv6:
      return rest;
    case EtherType.mpls:
    case EtherType.mplsMulticast:
      return labelled(rest, note);
    case EtherType.pppoe:
      return inSession(rest, note);
    default:
      return undefined;
  }
}

/** Skips MPLS labels (RFC 3032 section 2.1). They do not name the next protocol, so IP is recognised by its version. */
function labelled(data: Uint8Array, note: Note): Uint8Array | undefined {
  let last = 0;
  while (((data[last + 2] ?? 1) & 1) === 0) last += 4;
  const rest = data.subarray(last + 4);
  const version = (rest[0] ?? 0) >> 4;
  if (version === 4 || version === 6) return rest;
  note('MPLS without an IP packet is skipped');
  return undefined;
}

/** Reads a packet in a PPPoE session (RFC 2516 section 4), which has the protocol number of PPP after six bytes. */
function inSession(data: Uint8Array, note: Note): Uint8Array | undefined {
  if (data.length < 8) {
    note('PPPoE header truncated');
    return undefined;
  }
  const protocol = dataView(data).getUint16(6);
  return protocol === Ppp.ipv4 || protocol === Ppp.ipv6 ? data.subarray(8) : undefined;
}
