// Traffic of programs that know nothing of RSerPool: requests through `rserpool proxy`, and sessions through `rserpool gateway`.
import { randomUUID } from 'node:crypto';
import { type IncomingMessage, type RequestOptions, request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import type { Draw } from '../draw.ts';
import { nowMs } from '../events.ts';
import type { Report } from '../events.ts';
import { type Episode, type Exam, patienceMs } from './examiner.ts';
import { ports, webAnswer } from './web-service.ts';

/** What the examiner calls the carts behind the gateway. */
export const gatewayPool = 'gateway';
/** Most messages are small, since many TCP connections would crowd the calls out of a throttled line. */
const usualMaxBytes = 8_000;
/** More than the proxy holds back of a response. */
const largeBytes = 300_000;
/** Longer than the proxy's two timeouts of 60 s, its connects, and a stop of the client. */
const proxyLimitMs = 2.5 * patienceMs;

/** Each request has a connection of its own, since an idle one may be closed just when it is used again. */
async function ask(options: RequestOptions, body: Uint8Array | string): Promise<[IncomingMessage, Buffer]> {
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    request({ host: '127.0.0.1', agent: false, ...options }, resolve)
      .on('error', reject)
      .end(body),
  );
  return [response, await buffer(response)];
}

export function httpEpisodes(report: (what: Report) => void): Record<'requests' | 'customers', Episode> {
  /** `blame.ts` holds the outcome against what the servers have seen. */
  async function proxied(exam: Exam, draw: Draw): Promise<void> {
    const method = draw.oneOf(['GET', 'POST'] as const);
    const id = randomUUID();
    const sizeBytes = draw.chance(0.02) ? largeBytes : draw.magnitude(usualMaxBytes);
    // Slow answers let faults strike in the middle of a request.
    const path = `/?id=${id}&sizeBytes=${sizeBytes}&delayMs=${draw.magnitude(1_000)}`;
    const body = Buffer.alloc(method === 'POST' ? draw.magnitude(usualMaxBytes) : 0, id);
    exam.operations++;
    exam.sizeBytes += sizeBytes + body.length;
    const sinceMs = nowMs();
    const signal = AbortSignal.timeout(proxyLimitMs);
    const outcome = await ask({ port: ports.proxy, method, path, signal }, body).then(
      ([{ statusCode = 0 }, answer]) =>
        statusCode !== 200 ? statusCode : answer.equals(webAnswer(path, body)) ? 'right' : 'wrong',
      () => (signal.aborted ? 'stuck' : 'reset'),
    );
    report({ event: 'proxied', id, method, outcome, sinceMs });
  }

  /** Fills a cart and orders, twice. The ledger of the payments is the count that is held against the receipts. */
  async function customer(exam: Exam, teas: number): Promise<void> {
    let token: string | string[] | undefined;
    const call = async (method: string, input: string): Promise<unknown> => {
      const headers = token === undefined ? {} : { 'RSerPool-Session': token };
      const path = `/v1/pools/carts/${method}`;
      const [response, body] = await ask({ port: ports.gateway, method: 'POST', path, headers }, input).catch(
        (cause: unknown) => Promise.reject(failure('hung-up', String(cause))),
      );
      if (response.statusCode === 408) throw failure('hung-up', 'status 408');
      const answer: unknown = JSON.parse(String(body));
      if (response.statusCode !== 200) {
        const { code, data } = (answer as { error: { code: string; data?: unknown } }).error;
        throw failure(code, String(body), data);
      }
      token = response.headers['rserpool-session'];
      return answer;
    };
    for (const couponCents of [100, 0]) {
      for (let count = 1; count <= teas; count++)
        await exam.same(
          { pool: gatewayPool, text: "add('tea')" },
          () => call('add', '"tea"'),
          () => [['tea', count]],
        );
      report({ event: 'ordering' });
      const key = await exam.answer({ pool: gatewayPool, text: 'checkOut()', isOrder: true }, () =>
        call('checkOut', ''),
      );
      report({ event: 'receipt', key: String(key), cents: 450 * teas - couponCents, isThroughGateway: true });
    }
  }

  return {
    requests: (exam, draw) => exam.atOnce(draw.integer(3, 8), () => proxied(exam, draw)),
    customers: (exam, draw) => exam.atOnce(draw.integer(1, 4), () => customer(exam, draw.integer(1, 4))),
  };
}

function failure(code: string, text: string, data?: unknown): Error {
  return Object.assign(new Error(text), { code, data });
}
