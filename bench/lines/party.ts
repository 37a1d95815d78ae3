// One end of a line: a server with its registrar, or a client that makes the calls that it is told to.
import { createConnection, createServer } from 'node:net';
import { Registrar } from 'rserpool';
import type { TransportName } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';

export interface PartyOptions {
  readonly role: 'server' | 'client';
  readonly transport: TransportName;
  readonly serverAddress: string;
}

export interface CallSizes {
  readonly upBytes: number;
  readonly downBytes: number;
}

export type Outcome = { readonly elapsedMs: number } | { readonly error: string };

class Files {
  exchange({ downBytes }: { upload: string; downBytes: number }): string {
    return 'x'.repeat(downBytes);
  }
}

const { role, transport, serverAddress } = JSON.parse(process.argv[2] ?? '') as PartyOptions;
const log = (): void => undefined;
const asap = `${serverAddress}:3863`;
const network = { transport, registrars: [asap], log };
const rivalPort = 5_001;

async function startServer(): Promise<void> {
  await Registrar.start({ transport, asap, enrp: `${serverAddress}:0`, log });
  await serve('files', Files, { ...network, methods: ['exchange'], key: 'ab'.repeat(32) });
  createServer((socket) => socket.on('error', log).resume()).listen(rivalPort, serverAddress);
}

function startRival(): void {
  const socket = createConnection(rivalPort, serverAddress).on('error', log);
  const fill = (): boolean => socket.write(Buffer.alloc(1_000_000));
  socket.on('connect', fill).on('drain', fill);
}

function startClient(): void {
  const session = connect<typeof Files>('files', { ...network, timeoutMs: 60_000 }).session();
  async function call({ upBytes, downBytes }: CallSizes): Promise<Outcome> {
    const startMs = performance.now();
    try {
      const { length } = await session.exchange({ upload: 'x'.repeat(upBytes), downBytes });
      return length === downBytes ? { elapsedMs: performance.now() - startMs } : { error: `${length} bytes` };
    } catch (error) {
      return { error: String(error) };
    }
  }
  process.on('message', (order: CallSizes | 'start rival') => {
    if (order === 'start rival') {
      startRival();
      process.send?.('started');
    } else void call(order).then((outcome) => process.send?.(outcome));
  });
}

process.on('disconnect', () => process.exit());
if (role === 'server') await startServer();
else startClient();
process.send?.('ready');
