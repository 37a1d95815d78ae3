import type { ProtocolParameters } from '@rserpool/sctp';
import type { Sending, Tally } from './numbered-messages.ts';

/** Options of a peer program, which are its only argument, as JSON. */
export interface PeerOptions {
  readonly addresses: readonly [string, ...string[]];
  /** SCTP port. */
  readonly port: number;
  readonly parameters: Partial<ProtocolParameters>;
  /** Whether the peer may reset streams (RFC 6525). Only for the kernel program. Default: false. */
  readonly allowsStreamReset?: boolean;
}

/** Commands for a peer program. They are about its latest association. */
export type Command =
  | { readonly do: 'connect'; readonly addresses: readonly [string, ...string[]]; readonly port: number }
  /** Answered by `sent` when all messages were passed to the stack. */
  | { readonly do: 'send'; readonly sending: Sending }
  /** Answered by `expecting`, and by `received` after this many further messages. */
  | { readonly do: 'expect'; readonly count: number }
  /** Adds or removes an address of the socket, or asks the peer to send to one (RFC 5061). Only for the kernel program. */
  | { readonly do: 'address'; readonly change: 'add' | 'remove' | 'primary'; readonly address: string }
  /** Answered by `status`. */
  | { readonly do: 'status' }
  | { readonly do: 'shutdown' }
  | { readonly do: 'abort'; readonly reason: string };

/** Events of a peer program. */
export type PeerEvent =
  /** The program listens. */
  | { readonly event: 'ready' }
  | { readonly event: 'up' }
  /** The association continues after the peer has restarted. Only the kernel does this; our stack ends it and opens a new one. */
  | { readonly event: 'restarted' }
  | { readonly event: 'sent' }
  | { readonly event: 'expecting' }
  | ({ readonly event: 'received' } & Tally)
  | {
      readonly event: 'status';
      readonly associations: number;
      readonly paths: Readonly<Record<string, string>>;
      readonly primary: string;
    }
  | { readonly event: 'path'; readonly address: string; readonly state: string }
  | { readonly event: 'peer-shutdown' }
  | {
      readonly event: 'end';
      readonly reason: 'closed' | 'lost' | 'aborted' | 'unreachable' | 'restarted';
      /** Number of messages that were handed back. The kernel counts fragments. */
      readonly undelivered: number;
      /** Causes in the peer's ABORT; always empty for the kernel program. */
      readonly causes: readonly string[];
    };
