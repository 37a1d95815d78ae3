// crowd.ts URL COUNT: that many pages follow the news, each with its own session and connection.
import { request } from 'node:http';
import { Readable } from 'node:stream';
import { connect } from 'rserpool/browser';

export type News = new () => { follow(): AsyncGenerator<string>; ping(): string };

const [url = '', count] = process.argv.slice(2);

/** Node's own `fetch` searches all of its connections for each request. */
const send = (address: unknown, init?: RequestInit): Promise<Response> =>
  new Promise((resolve, reject) => {
    const headers = Object.fromEntries(new Headers(init?.headers));
    request(
      String(address),
      { method: 'POST', headers, agent: false, signal: init?.signal ?? undefined },
      (response) => {
        const head = {
          status: response.statusCode ?? 502,
          headers: response.headers as Record<string, string>,
        };
        resolve(new Response(Readable.toWeb(response), head));
      },
    )
      .on('error', reject)
      .end(init?.body);
  });

const ends: Promise<unknown>[] = [];
let begun = 0;

async function arrive(): Promise<void> {
  while (begun++ < Number(count)) {
    const news = connect<News>(url, { fetch: send });
    const items = news.session().follow()[Symbol.asyncIterator]();
    await items.next();
    ends.push(items.next().then(({ value }): unknown => value));
  }
}

await Promise.all(Array.from({ length: 10 }, arrive));
console.log('{"event":"ready"}');
const heard = (await Promise.all(ends)).filter((item) => item === 'news').length;
console.log(JSON.stringify({ event: 'heard', heard }));
