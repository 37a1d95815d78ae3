// crowd.ts URL STREAMS: follows the news with copies of a real page's request. So many clients would cost more than the gateway.
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { connect } from 'rserpool/rpc/browser';

export type News = new () => { follow(): AsyncGenerator<string>; ping(): string };

const url = new URL(process.argv[2] ?? '');
const streams = Number(process.argv[3]);

let sent: RequestInit | undefined;
const page = connect<News>(url.href, { fetch: (address, init) => fetch(address, (sent = init)) });
await page.session().follow()[Symbol.asyncIterator]().next();
await page.close();

function newRequest(): string {
  const body = JSON.stringify({
    ...JSON.parse(sent?.body as string),
    id: crypto.randomUUID(),
    run: crypto.randomUUID(),
  });
  const type = new Headers(sent?.headers).get('content-type');
  return `POST ${url.pathname}/follow HTTP/1.1\r\nHost: ${url.host}\r\nContent-Type: ${type}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

let opened = 0;
let heard = 0;

async function arrive(): Promise<void> {
  while (opened++ < streams) {
    const socket = createConnection(Number(url.port), url.hostname).setEncoding('utf8');
    let hasHeard = false;
    socket.write(newRequest());
    socket.on('end', () => hasHeard || socket.destroy(new Error('the gateway has ended a stream')));
    socket.on('data', (text: string) => {
      if (text.includes('"error"')) throw new Error(text);
      if (text.includes('hello')) socket.emit('greeted');
      if (!text.includes('extra!')) return;
      hasHeard = true;
      if (++heard === streams) console.log('{"event":"heard"}');
    });
    await once(socket, 'greeted');
  }
}

await Promise.all(Array.from({ length: 200 }, arrive));
console.log('{"event":"ready"}');
