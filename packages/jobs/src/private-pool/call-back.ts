import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { connect, createServer } from 'node:tls';
import { preSharedKeyTls } from '@rserpool/pool';
import type { HostAndPort } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { wrongInput } from '../errors.ts';

/*
 * A worker that Slurm starts has no stream to its run, so it opens one: TLS with a key that the run has drawn. The key travels in the batch
 * script and the worker's environment, which other accounts cannot read, and never on a command line, which they can.
 */

const variable = 'RSERPOOL_INVITATION';
const connectTimeoutMs = 20_000;

interface Limits {
  readonly leaveLimitMs: number;
  readonly idleLimitMs: number;
}

/** What a worker needs to find its run, and when it leaves. */
interface Invitation extends Limits {
  readonly addresses: readonly string[];
  readonly port: number;
  /** In hex. */
  readonly key: string;
}

export interface Reception {
  /** For the environment of workers. */
  readonly variables: Readonly<Record<string, string>>;
  readonly port: number;
  /** Also ends the connections. */
  close(): void;
}

function tlsWith(hexKey: string): ReturnType<typeof preSharedKeyTls> {
  const key = Buffer.from(hexKey, 'hex');
  return preSharedKeyTls({ identity: 'worker', key, keyOf: () => key });
}

/**
 * Listens for workers.
 * @param at an empty host means all addresses. Default: a free port at all of them
 * @param onWorker gets connections that have proved the key
 * @throws RSerPoolError invalid-argument if the address cannot be used
 */
export async function receiveWorkers(
  at: HostAndPort | undefined,
  limits: Limits,
  onWorker: (socket: Socket) => void,
): Promise<Reception> {
  const key = randomBytes(32).toString('hex');
  const connections = new Set<Socket>();
  const options = { ...tlsWith(key).server, handshakeTimeout: connectTimeoutMs, noDelay: true };
  const server = createServer(options, onWorker);
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  server.on('connection', (socket: Socket) => {
    connections.add(socket);
    socket.once('close', () => connections.delete(socket));
  });
  await once(server.listen(at?.port ?? 0, at?.host === '' ? undefined : at?.host), 'listening').catch(
    (thrown: unknown) => {
      throw wrongInput(`cannot listen for the machines of Slurm: ${messageOf(thrown)}`);
    },
  );
  server.on('error', () => undefined); // a worker that is not accepted says so itself
  const { address, port } = server.address() as AddressInfo;
  return {
    variables: {
      // Machines are requested throughout a run, and each gets the addresses of that moment.
      get [variable](): string {
        const addresses = ['::', '0.0.0.0'].includes(address) ? ownAddresses() : [address];
        return JSON.stringify({ ...limits, addresses, port, key } satisfies Invitation);
      },
    },
    port,
    close() {
      server.close();
      for (const socket of connections) socket.destroy();
    },
  };
}

/** Only the nodes know which of them they can reach. */
function ownAddresses(): readonly string[] {
  const addresses = Object.values(networkInterfaces())
    .flatMap((each = []) => each.map(({ address }) => address))
    .filter((address) => !/^(127\.|::1$|fe80:)/.test(address));
  return addresses.length > 0 ? addresses : ['127.0.0.1'];
}

/** Removes it from the environment, which jobs inherit. */
export function takeInvitation(environment: NodeJS.ProcessEnv): Invitation | undefined {
  const text = environment[variable];
  Reflect.deleteProperty(environment, variable);
  return text === undefined ? undefined : (JSON.parse(text) as Invitation);
}

/** Tries all addresses at once. @throws Error if the run is at none of them */
export async function callBack({ addresses, port, key }: Invitation): Promise<Socket> {
  const sockets = addresses.map((host) => connect({ ...tlsWith(key).client, host, port }));
  const signal = AbortSignal.timeout(connectTimeoutMs);
  try {
    const first = await Promise.any(
      sockets.map((socket) => once(socket, 'secureConnect', { signal }).then(() => socket)),
    );
    for (const socket of sockets) if (socket !== first) socket.destroy();
    return first.setNoDelay();
  } catch (cause) {
    throw new Error(
      `cannot reach the run at port ${port} of ${addresses.join(', ')}; --slurm-listen names an address and a port that are open`,
      { cause },
    );
  }
}
