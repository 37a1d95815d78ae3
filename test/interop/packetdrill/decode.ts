// What the stack has sent, in the words of a script.
import { causeCodes, chunkTypes, parameterTypes } from './codes.ts';
import type { Numbers } from './codes.ts';
import type { Group, Item, Value } from './script.ts';

const nameIn = (table: Record<string, number>, code: number): string | undefined =>
  Object.entries(table).find(([, value]) => value === code)?.[0];
const item = (key: string | undefined, value: Value | number): Item => ({
  ...(key === undefined ? {} : { key }),
  value: typeof value === 'number' ? String(value) : value,
});
const list = (values: readonly (Value | number)[]): Group => ({
  name: '',
  items: values.map((value) => item(undefined, value)),
});

export interface SentPacket {
  readonly tag: number;
  readonly chunks: readonly Group[];
}

export function decodePacket(packet: Uint8Array, numbers: Numbers): SentPacket {
  const view = new DataView(packet.buffer, packet.byteOffset, packet.byteLength);
  const chunks: Group[] = [];
  for (let at = 12; at + 4 <= packet.length;) {
    const length = view.getUint16(at + 2);
    chunks.push(decodeChunk(packet.subarray(at, at + length), numbers));
    at += length + ((4 - (length % 4)) % 4);
  }
  return { tag: view.getUint32(4), chunks };
}

function decodeChunk(bytes: Uint8Array, numbers: Numbers): Group {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const [type = 0, flags = 0] = bytes;
  const name = nameIn(chunkTypes, type) ?? 'CHUNK';
  const own = (at: number): number => (view.getUint32(at) - numbers.tsnOffset) >>> 0;
  const flag = item('flgs', flags);
  const length = item('len', bytes.length);
  const value = item('val', list([...bytes.subarray(4)]));
  switch (name) {
    case 'DATA':
      return {
        name,
        items: [
          flag,
          length,
          item('tsn', own(4)),
          item('sid', view.getUint16(8)),
          item('ssn', view.getUint16(10)),
          item('ppid', view.getUint32(12)),
        ],
      };
    case 'INIT':
    case 'INIT_ACK': {
      const tag = view.getUint32(4);
      return {
        name,
        items: [
          flag,
          item('tag', tag === numbers.liveTag ? numbers.scriptTag : tag),
          item('a_rwnd', view.getUint32(8)),
          item('os', view.getUint16(12)),
          item('is', view.getUint16(14)),
          item('tsn', own(16)),
          ...decodeParameters(bytes.subarray(20), numbers),
        ],
      };
    }
    case 'SACK':
      return { name, items: [flag, ...decodeSack(view)] };
    case 'SHUTDOWN':
      return { name, items: [flag, item('cum_tsn', view.getUint32(4))] };
    case 'FORWARD_TSN': {
      const ids = Array.from({ length: (bytes.length - 8) / 4 }, (_, at) =>
        list([view.getUint16(8 + 4 * at), view.getUint16(10 + 4 * at)]),
      );
      return { name, items: [item('cum_tsn', own(4)), item('ids', list(ids))] };
    }
    case 'HEARTBEAT':
    case 'HEARTBEAT_ACK':
    case 'RECONFIG':
      return { name, items: [flag, ...decodeParameters(bytes.subarray(4), numbers)] };
    case 'ABORT':
    case 'ERROR':
      return { name, items: [flag, ...decodeCauses(bytes.subarray(4), numbers)] };
    case 'COOKIE_ECHO':
      return { name, items: [flag, length, value] };
    case 'CHUNK':
      return { name, items: [item('type', type), flag, length, value] };
    default:
      return { name, items: [flag] };
  }
}

function decodeSack(view: DataView): Item[] {
  const gapCount = view.getUint16(12);
  const gaps = Array.from(
    { length: gapCount },
    (_, at) => `${view.getUint16(16 + 4 * at)}:${view.getUint16(18 + 4 * at)}`,
  );
  const duplicates = Array.from({ length: view.getUint16(14) }, (_, at) =>
    view.getUint32(16 + 4 * (gapCount + at)),
  );
  return [
    item('cum_tsn', view.getUint32(4)),
    item('a_rwnd', view.getUint32(8)),
    item('gaps', list(gaps)),
    item('dups', list(duplicates)),
  ];
}

function* parts(bytes: Uint8Array): Generator<[number, Uint8Array]> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at + 4 <= bytes.length;) {
    const length = Math.max(4, view.getUint16(at + 2));
    yield [view.getUint16(at), bytes.subarray(at, at + length)];
    at += length + ((4 - (length % 4)) % 4);
  }
}

function decodeParameters(bytes: Uint8Array, numbers: Numbers): Item[] {
  return [...parts(bytes)].map(([type, part]) => item(undefined, decodeParameter(type, part, numbers)));
}

function decodeParameter(type: number, bytes: Uint8Array, numbers: Numbers): Group {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const own = (at: number): number => (view.getUint32(at) - numbers.tsnOffset) >>> 0;
  const name = nameIn(parameterTypes, type);
  const length = item('len', bytes.length);
  const value = item('val', list([...bytes.subarray(4)]));
  const u16s = (from: number): Group =>
    list(
      Array.from({ length: Math.floor((bytes.length - from) / 2) }, (_, at) => view.getUint16(from + 2 * at)),
    );
  switch (name) {
    case 'IPV4_ADDRESS':
      return { name, items: [item('addr', bytes.subarray(4).join('.'))] };
    case 'HOSTNAME_ADDRESS':
      return {
        name,
        items: [item('addr', `"${new TextDecoder().decode(bytes.subarray(4)).replace(/\0+$/, '')}`)],
      };
    case 'SUPPORTED_ADDRESS_TYPES':
      return { name, items: [item('types', u16s(4))] };
    case 'SUPPORTED_EXTENSIONS':
      return { name, items: [item('types', list([...bytes.subarray(4)]))] };
    case 'UNRECOGNIZED_PARAMETER':
      return {
        name,
        items: [item('params', { name: '', items: decodeParameters(bytes.subarray(4), numbers) })],
      };
    case 'FORWARD_TSN_SUPPORTED':
    case 'ECN_CAPABLE':
      return { name, items: [] };
    case 'OUTGOING_SSN_RESET': {
      const streams = bytes.length > 16 ? [item('sids', u16s(16))] : [];
      return {
        name,
        items: [
          item('req_sn', own(4)),
          item('resp_sn', view.getUint32(8)),
          item('last_tsn', own(12)),
          ...streams,
        ],
      };
    }
    case 'INCOMING_SSN_RESET':
      return { name, items: [item('req_sn', own(4)), ...(bytes.length > 8 ? [item('sids', u16s(8))] : [])] };
    case 'SSN_TSN_RESET':
      return { name, items: [item('req_sn', own(4))] };
    case 'ADD_OUTGOING_STREAMS':
    case 'ADD_INCOMING_STREAMS':
      return { name, items: [item('req_sn', own(4)), item('number_of_new_streams', view.getUint16(8))] };
    case 'RECONFIG_RESPONSE': {
      const next =
        bytes.length >= 20
          ? [item('sender_next_tsn', own(12)), item('receiver_next_tsn', view.getUint32(16))]
          : [];
      return {
        name,
        items: [item('resp_sn', view.getUint32(4)), item('result', view.getUint32(8)), ...next],
      };
    }
    case 'HEARTBEAT_INFORMATION':
    case 'STATE_COOKIE':
      return { name, items: [length, value] };
    default:
      return { name: name ?? 'PARAMETER', items: [item('type', type), length, value] };
  }
}

function decodeCauses(bytes: Uint8Array, numbers: Numbers): Item[] {
  return [...parts(bytes)].map(([code, part]) => {
    const view = new DataView(part.buffer, part.byteOffset, part.byteLength);
    const name = nameIn(causeCodes, code);
    const inner = part.subarray(4);
    const items = ((): Item[] => {
      if (inner.length === 0) return [];
      switch (name) {
        case 'INVALID_STREAM_IDENTIFIER':
          return [item('sid', view.getUint16(4))];
        case 'MISSING_MANDATORY_PARAMETER':
          return [
            item(
              'types',
              list(Array.from({ length: view.getUint32(4) }, (_, at) => view.getUint16(8 + 2 * at))),
            ),
          ];
        case 'STALE_COOKIE_ERROR':
          return [item('staleness', view.getUint32(4))];
        case 'UNRESOLVABLE_ADDRESS':
          return [item('param', decodeParameter(view.getUint16(4), inner, numbers))];
        case 'UNRECOGNIZED_CHUNK_TYPE':
          return [item('chk', decodeChunk(inner, { ...numbers, tsnOffset: 0 }))]; // it was the peer's
        case 'UNRECOGNIZED_PARAMETERS':
        case 'RESTART_WITH_NEW_ADDRESSES':
          return [item('params', { name: '', items: decodeParameters(inner, numbers) })];
        case 'NO_USER_DATA':
          return [item('tsn', view.getUint32(4))];
        case 'USER_INITIATED_ABORT':
        case 'PROTOCOL_VIOLATION':
          return [item('info', `"${new TextDecoder().decode(inner)}`)];
        case undefined:
          return [item('code', code), item('len', part.length), item('info', list([...inner]))];
        default:
          return [];
      }
    })();
    return item(undefined, { name: name ?? 'CAUSE', items });
  });
}
