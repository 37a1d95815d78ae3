import { freePorts } from '@rserpool/testkit';

/** A port of 127.0.0.1 without a listener, which no other test gets. */
export async function unusedPort(): Promise<number> {
  const [port = 0] = await freePorts(1);
  return port;
}
