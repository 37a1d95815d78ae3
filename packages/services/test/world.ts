import { withSctpByDefault } from '@rserpool/pool/internal';
import { PoolElement, type PoolElementOptions, PoolUser, type Registrar } from 'rserpool';
import { afterEach } from 'vitest';

export { startRegistrar } from '../../pool/test/world.ts';

const endings: (() => Promise<unknown>)[] = [];

afterEach(async () => {
  for (const end of endings.splice(0).reverse()) await end();
});

/** Calls `end` after the test. */
function cleanUp(end: () => Promise<unknown>): void {
  endings.push(end);
}

/** Options with which elements and users find the registrar quickly. */
export function clientOf(registrar: Registrar): { registrars: readonly string[]; retryDelayMs: number } {
  return { registrars: [registrar.asapAddress], retryDelayMs: 50 };
}

/** Aborts the element after the test. */
export async function started(element: Promise<PoolElement>): Promise<PoolElement> {
  const running = await element;
  cleanUp(() => running.abort());
  return running;
}

/** Starts a stand-in for a built-in service, on the transport that those use. */
export function startElement(options: PoolElementOptions): Promise<PoolElement> {
  return started(PoolElement.register(withSctpByDefault({ commits: false, ...options })));
}

export function newUser(registrar: Registrar): PoolUser {
  const user = new PoolUser(clientOf(registrar));
  cleanUp(() => user.close());
  return user;
}
