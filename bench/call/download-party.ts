// The server or the client of a download, in a process of its own. Arguments: the system, and for a client the server's address.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { Registrar, connect, serve } from 'rserpool';
import { testCertificate, testKey } from '../../packages/transport/test/support/test-certificate.ts';

/** Tells a client to download for a while. It answers with megabytes per second. */
export interface Download {
  readonly durationMs: number;
}

const pem = { cert: testCertificate, key: testKey, ca: testCertificate };
const tls = { client: pem, server: pem };

/** The size in which `createReadStream` reads a file. */
const part = randomBytes(64 * 1024);

const files = {
  async *read({ durationMs }: Download): AsyncGenerator<Uint8Array> {
    for (const endMs = performance.now() + durationMs; performance.now() < endMs;)
      yield await Promise.resolve(part);
  },
};

type Read = (download: Download) => Promise<AsyncIterable<Uint8Array>>;

const systems = {
  rserpool: {
    async serve(): Promise<string> {
      const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', tls });
      await serve('files', files, { registrars: [registrar.asapAddress], key: 'ab'.repeat(32), tls });
      return registrar.asapAddress;
    },
    connect(address: string): Read {
      const pool = connect<typeof files>('files', { registrars: [address], tls });
      return (download) => Promise.resolve(pool.read(download));
    },
  },
  https: {
    async serve(): Promise<string> {
      const server = createServer(pem, ({ url = '' }, response) => {
        Readable.from(files.read({ durationMs: Number(url.slice(1)) })).pipe(response);
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      return `127.0.0.1:${(server.address() as AddressInfo).port}`;
    },
    connect(address: string): Read {
      return ({ durationMs }) =>
        new Promise<IncomingMessage>((resolve) => get(`https://${address}/${durationMs}`, pem, resolve));
    },
  },
};

async function megabytesPerSecond(read: Read, download: Download): Promise<number> {
  const startMs = performance.now();
  let sizeBytes = 0;
  for await (const { length } of await read(download)) sizeBytes += length;
  return sizeBytes / 1_000 / (performance.now() - startMs);
}

const [name, address] = process.argv.slice(2) as [keyof typeof systems, string?];
process.on('disconnect', () => process.exit());
if (address === undefined) process.send?.(await systems[name].serve());
else {
  const read = systems[name].connect(address);
  process.on('message', (download: Download) => {
    void megabytesPerSecond(read, download).then((rate) => process.send?.(rate));
  });
  process.send?.('ready');
}
