import { dirname, join } from 'node:path';
import { Subprocess } from '@rserpool/runtime/subprocess';
import type { Command, PeerEvent, PeerOptions } from './peer-protocol.ts';
import { kernelPlace, ourPlace } from './two-hosts.ts';
import type { Place } from './two-hosts.ts';

type EventOf<Name extends PeerEvent['event']> = Extract<PeerEvent, { readonly event: Name }>;

/** Runs a peer program of test/interop/lab/programs, which obeys the commands of the scenario. */
export class PeerProcess {
  readonly place: Place;
  readonly #program: string;
  readonly #child: Subprocess<PeerEvent>;

  /** Starts a peer with our SCTP stack on our side. Resolves when it listens. */
  static ours(options: Partial<PeerOptions> = {}): Promise<PeerProcess> {
    return PeerProcess.#start('our-peer', ourPlace, options);
  }

  /** Starts a peer with our transport over kernel SCTP on our side. Resolves when it listens. */
  static transport(options: Partial<PeerOptions> = {}): Promise<PeerProcess> {
    return PeerProcess.#start('transport-peer', ourPlace, options);
  }

  /** Starts a peer with the kernel's SCTP on the other side. Resolves when it listens. */
  static kernel(options: Partial<PeerOptions> = {}): Promise<PeerProcess> {
    return PeerProcess.#start('kernel-peer', kernelPlace, options);
  }

  static async #start(program: string, place: Place, options: Partial<PeerOptions>): Promise<PeerProcess> {
    const { addresses, port } = place;
    const peer = new PeerProcess(program, place, { addresses, port, parameters, ...options });
    await peer.next('ready');
    return peer;
  }

  private constructor(program: string, place: Place, options: PeerOptions) {
    this.place = place;
    this.#program = program;
    // The bundles of scenarios and programs are in one directory.
    const script = join(dirname(process.argv[1] ?? ''), `${program}.mjs`);
    const command = [
      ...place.command,
      process.execPath,
      '--enable-source-maps',
      script,
      JSON.stringify(options),
    ];
    this.#child = new Subprocess(command, {
      stdout: 'inherit',
      stderr: 'inherit',
      ipc: true,
      onMessage: (message) => console.log(program, '->', JSON.stringify(message)),
    });
    living.add(this);
  }

  tell(command: Command): void {
    console.log(this.#program, '<-', JSON.stringify(command));
    this.#child.send(command);
  }

  /** Waits for the first event with this name for which `wanted` is true, and removes it. Other events remain. */
  async next<Name extends PeerEvent['event']>(
    event: Name,
    wanted: (found: EventOf<Name>) => boolean = () => true,
    longestWaitMs = 30_000,
  ): Promise<EventOf<Name>> {
    const { messages } = this.#child;
    const isIt = (found: PeerEvent): boolean => found.event === event && wanted(found as EventOf<Name>);
    return (await messages.take(isIt, AbortSignal.timeout(longestWaitMs)).catch((cause: unknown) => {
      throw new Error(`${this.#program}: expected '${event}', got ${JSON.stringify(messages.items)}`, {
        cause,
      });
    })) as EventOf<Name>;
  }

  /** Kills the process with SIGKILL. Resolves when it has ended. */
  async kill(): Promise<void> {
    living.delete(this);
    await this.#child.stop('SIGKILL');
  }
}

const living = new Set<PeerProcess>();

export async function killPeers(): Promise<void> {
  for (const peer of living) await peer.kill();
}

/** Detects failures soon, but not by mistake on a slow machine. */
export const parameters = {
  rtoInitialMs: 500,
  rtoMinMs: 200,
  rtoMaxMs: 1_000,
  heartbeatIntervalMs: 500,
  pathMaxRetransmissions: 2,
  associationMaxRetransmissions: 6,
};
