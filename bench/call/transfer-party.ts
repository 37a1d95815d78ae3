// The server or the client of a transfer, in its own process. Arguments: 'server' or the server's address, and the system.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, get, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { testCertificate, testKey } from '../../packages/transport/test/support/test-certificate.ts';
import { cpuMs } from '../measures.ts';
import { library } from './library.ts';

/** Tells a client to transfer for a while. It answers with the number of bytes that have arrived. */
export interface Transfer {
  readonly direction: 'download' | 'upload';
  readonly durationMs: number;
}

const { Registrar, connect, serve } = library;
const pem = { cert: testCertificate, key: testKey, ca: testCertificate };
const tls = { client: pem, server: pem };

/** The size in which `createReadStream` reads a file. */
const part = randomBytes(64 * 1024);

async function* produce(durationMs: number): AsyncGenerator<Uint8Array> {
  for (const endMs = performance.now() + durationMs; performance.now() < endMs;)
    yield await Promise.resolve(part);
}

async function consume(parts: AsyncIterable<Uint8Array>): Promise<number> {
  let sizeBytes = 0;
  for await (const { length } of parts) sizeBytes += length;
  return sizeBytes;
}

const files = { produce, consume };

type Client = Record<Transfer['direction'], (durationMs: number) => Promise<number>>;

const systems = {
  rserpool: {
    async serve(): Promise<string> {
      const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', tls });
      await serve('files', files, {
        methods: ['produce', 'consume'],
        registrars: [registrar.asapAddress],
        key: 'ab'.repeat(32),
        tls,
      });
      return registrar.asapAddress;
    },
    connect(address: string): Client {
      const pool = connect<typeof files>('files', { registrars: [address], tls });
      return {
        download: (durationMs) => consume(pool.produce(durationMs)),
        upload: (durationMs) => pool.consume(produce(durationMs)),
      };
    },
  },
  https: {
    async serve(): Promise<string> {
      const server = createServer(pem, (incoming, response) => {
        if (incoming.method === 'POST') void consume(incoming).then((size) => response.end(String(size)));
        else Readable.from(produce(Number(incoming.url?.slice(1)))).pipe(response);
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return `127.0.0.1:${(server.address() as AddressInfo).port}`;
    },
    connect(address: string): Client {
      return {
        async download(durationMs) {
          const [response] = (await once(get(`https://${address}/${durationMs}`, pem), 'response')) as [
            IncomingMessage,
          ];
          return consume(response);
        },
        async upload(durationMs) {
          const post = Readable.from(produce(durationMs)).pipe(
            request(`https://${address}`, { ...pem, method: 'POST' }),
          );
          const [response] = (await once(post, 'response')) as [IncomingMessage];
          return Number(await text(response));
        },
      };
    },
  },
};

const [address, name] = process.argv.slice(2) as [string, keyof typeof systems];
const client = address === 'server' ? undefined : systems[name].connect(address);
process.on('disconnect', () => process.exit());
process.on('message', (message: Transfer | 'cpu') => {
  if (message === 'cpu' || client === undefined) process.send?.(cpuMs());
  else void client[message.direction](message.durationMs).then((sizeBytes) => process.send?.(sizeBytes));
});
process.send?.(client === undefined ? await systems[name].serve() : 'ready');
