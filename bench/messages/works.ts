/** What the two sides of a row do in each round. */
export interface Work {
  readonly name: string;
  /** An upload sends as fast as it can. Requests wait for their replies, which are as large as they are, one at a time. */
  readonly load: 'upload' | 'requests';
  /** Sessions in a round, one after the other. Times are per message, so with one message in each they are per session. */
  readonly sessions: number;
  /** Messages in a session. */
  readonly messages: number;
  readonly messageBytes: number;
  /** 0 for no state. */
  readonly stateBytes: number;
  /** The server saves its state, and commits, once for this many messages. */
  readonly batchSize: number;
  readonly commits: boolean;
}

const requests = {
  load: 'requests',
  sessions: 1,
  messages: 1_000,
  messageBytes: 100,
  stateBytes: 32,
  batchSize: 1,
  commits: true,
} as const;
const upload = { ...requests, load: 'upload', messages: 5_000 } as const;

export const works: readonly Work[] = [
  { ...requests, name: 'open', sessions: 200, messages: 1 },
  { ...requests, name: 'request' },
  { ...requests, name: 'request-no-state', stateBytes: 0 },
  { ...requests, name: 'request-large-state', stateBytes: 16_000, messages: 500 },
  { ...requests, name: 'request-large', messageBytes: 100_000, messages: 100 },
  { ...requests, name: 'request-no-commits', commits: false },
  { ...upload, name: 'upload' },
  { ...upload, name: 'upload-batches', batchSize: 100 },
  { ...upload, name: 'upload-large', messageBytes: 100_000, messages: 150 },
];
