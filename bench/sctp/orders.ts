import type { LoadAddress } from './load-peer.ts';

/** Commands to a process of the load, which answers each when it is done. */
export type Order =
  | { readonly do: 'listen' }
  | { readonly do: 'connect'; readonly to: LoadAddress }
  | { readonly do: 'send'; readonly count: number; readonly messageBytes: number }
  /** Answered when `count` messages have arrived since the last time. */
  | { readonly do: 'expect'; readonly count: number }
  | { readonly do: 'open-many'; readonly to: LoadAddress; readonly count: number }
  /** Answered with the processor time used so far, in ms. */
  | { readonly do: 'cpu' };
