/** The parts of koffi 3 that this project uses. koffi calls C functions without a compiler (koffi.dev). */
export interface Koffi {
  load(path: string | null): { func(prototype: string): CFunction };
  /** The address of the bytes. It stays valid as long as the memory, because an ArrayBuffer does not move. */
  address(memory: ArrayBuffer): bigint;
  /** The `errno` of the last call. */
  errno(): number;
  readonly node: { poll(fd: number, events: PollEvents, onEvents: OnPoll): PollHandle };
}

/** Integers are numbers. Pointers are addresses, or bytes that the function can read and write. */
export type CFunction = (...parameters: readonly (number | bigint | Uint8Array)[]) => number;

export interface PollEvents {
  readonly readable: boolean;
  readonly writable: boolean;
}

/** Called outside of Node's callback scope, so exceptions are lost, and promises do not continue afterwards. */
export type OnPoll = (status: number, events: PollEvents) => void;

/** libuv watches the descriptor in the event loop, without another thread. Watching stops if this object is garbage-collected. */
export interface PollHandle {
  start(events: PollEvents, onEvents: OnPoll): void;
  close(): void;
}

/** @throws Error if koffi is not installed, or has another version */
export async function importKoffi(): Promise<Koffi> {
  // Neither compilers nor bundlers may look for this optional package. Some see through the constant, and obey the comments.
  const name = 'koffi' as string;
  const imported: unknown = await import(/* webpackIgnore: true */ /* @vite-ignore */ name);
  const koffi =
    typeof imported === 'object' && imported !== null && 'default' in imported ? imported.default : undefined;
  if (!isKoffi(koffi)) throw new Error('expected koffi 3 with load, address, errno and node.poll');
  return koffi;
}

function isKoffi(value: unknown): value is Koffi {
  if (typeof value !== 'object' || value === null) return false;
  const has = (name: string): boolean =>
    typeof Object.getOwnPropertyDescriptor(value, name)?.value === 'function';
  const node: unknown = 'node' in value ? value.node : undefined;
  return (
    has('load') &&
    has('address') &&
    has('errno') &&
    typeof node === 'object' &&
    node !== null &&
    'poll' in node
  );
}
