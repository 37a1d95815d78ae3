/*
 * Whether this process is told when its own machine refuses a UDP packet (ICMP port unreachable). Node on Windows discards these errors, Deno
 * does not report them, and a firewall or a sandbox can drop them.
 */
import { setImmediate, setTimeout } from '@rserpool/runtime';
import { connectedSocket } from './connected-socket.ts';
import { packetOfNote, uint16s } from './link-note.ts';
import { tryPacket } from './trial-packets.ts';

const testTimeoutMs = 250;
/** Nothing is sent there. */
const discardPort = 9;

/** By address of this machine. A test without a refusal leaves no entry, so that it can be repeated. */
const tests = new Map<string, 'running' | 'refused'>();

/** True only for an address of this machine for which {@link testRefusalsAt} has seen a refusal. */
export function reportsRefusalsAt(address: string): boolean {
  return tests.get(address) === 'refused';
}

/** Sends a probe that the machine must refuse, unless it has already refused one. */
export function testRefusalsAt(address: string): void {
  if (tests.has(address)) return;
  // A connected socket receives only from its peer. So its port is closed to us, and no other program can take it meanwhile.
  const target = connectedSocket(address, { address, udpPort: discardPort }, () => undefined);
  if (target === undefined) return;
  tests.set(address, 'running');
  const closedPort = { address, udpPort: target.address().port };
  const probe = packetOfNote(uint16s(0, 0)); // Wireshark cannot dissect an empty datagram
  const stop = tryPacket(probe, address, closedPort, () => tests.set(address, 'refused'));
  const end = (): void => {
    if (!reportsRefusalsAt(address)) tests.delete(address);
    stop();
    target.close();
  };
  // If the event loop was blocked, the refusal is read first.
  setTimeout(() => setImmediate(end), testTimeoutMs).unref();
}
