import type { TransportPort } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';

/** Two hosts and what a transport promises between them. Every test gets a new one. */
export interface ComplianceWorld {
  readonly server: TransportPort;
  readonly client: TransportPort;
  /** Where the server listens; port 0. */
  readonly listenAt: MessageTransport;
  /** An address where nobody listens. */
  readonly nobody: MessageTransport;
  /** The transport's limits in this world. Small ones make the tests quick; at least 100,000 for both. */
  readonly maxMessageBytes: number;
  readonly highWaterBytes: number;
  /** After about this much silence, the transport takes a peer for dead. */
  readonly heartbeatTimeoutMs: number;
  /** How many streams a message can choose from; at least 3. */
  readonly streams: number;
  /** True: returned messages were not received. False: they may have been received, but were not yet acknowledged. */
  readonly undeliveredIsExact: boolean;
  /** How the client reaches an endpoint of the server, so that `cut` and `killServer` apply. Default: as the endpoint says. */
  reach?(endpoint: MessageTransport): Promise<MessageTransport>;
  /** From now on the network drops everything between the hosts, without an error. The transport notices within seconds. */
  cut(): void;
  /** The server's process dies. What its handlers hear is not looked at. */
  killServer(): void;
  /** Lets everything go. */
  close(): void | Promise<void>;
}

/** What registers a test: vitest's, or node:test's, `describe` and `it`. */
export interface TestRunner {
  describe(name: string, body: () => void): unknown;
  it(name: string, body: () => Promise<void>): unknown;
}
