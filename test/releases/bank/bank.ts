import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

export interface Bank {
  readonly url: string;
  /** The purpose of each request. */
  readonly requests: readonly string[];
  paidTwice(): string[];
}

/**
 * Charges once for each idempotency key. The receipt is the purpose of the key's first request, so a customer notices a key that
 * two purposes share.
 * @param delay passes between a charge and its receipt
 */
export async function startBank(
  delay: (purpose: string, shopPid: number) => Promise<unknown>,
): Promise<Bank> {
  const charges = new Map<string, string>();
  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    const { purpose = '', key = '', shop } = Object.fromEntries(new URLSearchParams(url.slice(1)));
    requests.push(purpose);
    if (!charges.has(key)) charges.set(key, purpose);
    void delay(purpose, Number(shop)).then(() => response.end(charges.get(key)));
  });
  server.keepAliveTimeout = 0; // or a request could meet a connection that is closing
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    requests,
    paidTwice: () => repeatsIn([...charges.values()]),
  };
}

export function repeatsIn(purposes: readonly string[]): string[] {
  return purposes.toSorted().filter((purpose, index, all) => purpose === all[index - 1]);
}
