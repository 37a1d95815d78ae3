// Options of Linux's UDP sockets that Node does not offer. They need koffi, an optional package; without it, nothing here does anything.
import type { Socket } from 'node:dgram';

type SetOption = (
  descriptor: number,
  level: number,
  name: number,
  value: readonly number[],
  sizeBytes: number,
) => number;

interface Koffi {
  load(path: null): { func(prototype: string): SetOption };
}

/** Level and name, from linux/udp.h, in.h and in6.h. */
const options = {
  UDP_SEGMENT: [17, 103],
  UDP_GRO: [17, 104],
  IP_MTU_DISCOVER: [0, 10],
  IPV6_MTU_DISCOVER: [41, 23],
  IPV6_MTU: [41, 24],
} as const;

let setsockopt: SetOption | undefined;
let loading: Promise<void> | undefined;

/** The first call starts to load koffi. So only processes that move much data pay for it. */
export function hasSocketOptions(): boolean {
  loading ??= load().catch(() => undefined);
  return setsockopt !== undefined;
}

/** @returns whether it is set */
export function setSocketOption(socket: Socket, option: keyof typeof options, value: number): boolean {
  const [level, name] = options[option];
  return setsockopt?.(descriptorOf(socket), level, name, [value], 4) === 0;
}

async function load(): Promise<void> {
  if (process.platform !== 'linux' || 'deno' in process.versions) return;
  // Neither compilers nor bundlers may look for koffi. Some see through the constant, and obey the comments.
  const name = 'koffi' as string;
  const imported: unknown = await import(/* webpackIgnore: true */ /* @vite-ignore */ name);
  const { default: koffi } = imported as { default: Koffi };
  setsockopt = koffi.load(null).func('int setsockopt(int, int, int, const int *, uint32_t)');
}

/** Node has no public way to it. If this one goes, -1 makes every option fail, and the portable code takes over. */
function descriptorOf(socket: Socket): number {
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === 'state symbol');
  const state = key && (Reflect.get(socket, key) as { handle?: { fd?: number } | null });
  return state?.handle?.fd ?? -1;
}
