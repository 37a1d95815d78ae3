import type { Command, PeerEvent, PeerOptions } from './peer-protocol.ts';

export interface ObedientPeer {
  obey(command: Command): Promise<void>;
}

/** Runs a peer program. It obeys the commands of its parent process, and exits with it. */
export async function run(
  start: (options: PeerOptions) => ObedientPeer | Promise<ObedientPeer>,
): Promise<void> {
  const options = JSON.parse(process.argv[2] ?? '') as PeerOptions; // our own scenario passes nothing else
  const peer = await start(options);
  process.on('message', (command) => void peer.obey(command as Command)); // an error ends the process
  process.on('disconnect', () => process.exit());
  report({ event: 'ready' });
}

export function report(event: PeerEvent): void {
  process.send?.(event);
}
