// What the sweep of system calls and its injector, programs/fail-nth.ts, tell each other.

/** The kinds of calls that can fail, each with an error that Linux returns there. */
export const systemCalls = {
  'udp-open': 'EMFILE',
  'udp-connect': 'ENETUNREACH',
  'udp-send': 'EPERM',
  'tcp-bind': 'EMFILE',
  'tcp-connect': 'EADDRNOTAVAIL',
  'tcp-write': 'ECONNRESET',
  /** The pipes of a child process. */
  socketpair: 'EMFILE',
  fork: 'EAGAIN',
  getaddrinfo: 'EAI_AGAIN',
  getifaddrs: 'EMFILE',
  'file-open': 'EMFILE',
  'file-write': 'ENOSPC',
} as const;

export type SystemCall = keyof typeof systemCalls;

/** The calls that acquire something which a program may keep for good. To send or to connect is the same at startup as later. */
export const startupCalls: readonly SystemCall[] = [
  'udp-open',
  'tcp-bind',
  'socketpair',
  'getaddrinfo',
  'getifaddrs',
  'file-open',
  'file-write',
];

/** Which calls fail from now on. `null` lets all calls pass. */
export type Plan = { readonly call: SystemCall; readonly nth: number | 'every' } | null;

export type InjectorMessage =
  /** The answer to a new plan, with the calls that the program has made under the previous one. */
  | { readonly type: 'counts'; readonly counts: Partial<Record<SystemCall, number>> }
  /** The first failure under a plan. `place` is the innermost frame outside of Node, if there is one. */
  | { readonly type: 'failed'; readonly place: string };
