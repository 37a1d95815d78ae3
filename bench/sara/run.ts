// What it costs to relay the streams of calls: by the process ('proxy') and by the kernel. It needs root for three network namespaces. `cpuUs` is
// the CPU time of a packet from speaker to listener in all processes, and `timesDirect` divides it by that without a relay in the same round.
// The kernel's work counts as the speaker's, who hands it the packet.
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { BenchProcess } from '../bench-process.ts';
import { median } from '../measures.ts';
import type { PartyOptions, PartyReport } from './party.ts';

const isShort = process.argv.includes('--short');
const rounds = isShort ? 1 : 5;
const durationMs = isShort ? 500 : 2_000;
const packetsPerSecond = 10_000;

const namespaces = `rserpool-bench-${process.pid}`;

/** A cable between each two of the three machines. */
const createNetwork = `
nft --version
for machine in speaker relay listener; do
  ip netns add ${namespaces}-$machine
  ip -n ${namespaces}-$machine link set lo up
done
cable() {
  ip -n ${namespaces}-$1 link add to-$3 type veth peer name to-$1 netns ${namespaces}-$3
  ip -n ${namespaces}-$1 address add $2/24 dev to-$3
  ip -n ${namespaces}-$3 address add $4/24 dev to-$1
  ip -n ${namespaces}-$1 link set to-$3 up
  ip -n ${namespaces}-$3 link set to-$1 up
}
cable speaker 10.9.1.1 relay 10.9.1.2
cable relay 10.9.2.2 listener 10.9.2.3
cable speaker 10.9.3.1 listener 10.9.3.3
ip -n ${namespaces}-listener route add 10.9.1.0/24 via 10.9.2.2
`;
const removeNetwork = `for machine in speaker relay listener; do ip netns del ${namespaces}-$machine || true; done`;

/** @returns whether it worked */
function shell(script: string): boolean {
  return spawnSync('sh', ['-ec', script], { stdio: 'ignore' }).status === 0;
}

interface Cost {
  readonly cpuUs: number;
  /** Part of the packets that came to the process of the relay. */
  readonly throughProcess: number;
}

async function measure(dataPlane: PartyOptions['dataPlane']): Promise<Cost> {
  const start = async (role: PartyOptions['role']): Promise<BenchProcess> => {
    const listener = dataPlane === 'direct' ? '10.9.3.3' : '10.9.2.3';
    const hosts = { speaker: '10.9.1.1', relay: '10.9.1.2', listener };
    const options: PartyOptions = { role, dataPlane, hosts };
    const within = ['ip', 'netns', 'exec', `${namespaces}-${role}`];
    const party = new BenchProcess(
      new URL('./party.ts', import.meta.url),
      [JSON.stringify(options)],
      [],
      within,
    );
    await party.next();
    return party;
  };
  const [speaker, relay, listener] = [await start('speaker'), await start('relay'), await start('listener')];
  const speak = async (): Promise<Cost> => {
    const spoken = await speaker.ask<PartyReport>({ packetsPerSecond, durationMs });
    await sleep(200);
    const relayed = await relay.ask<PartyReport>('report');
    const heard = await listener.ask<PartyReport>('report');
    return {
      cpuUs: (1_000 * (spoken.cpuMs + relayed.cpuMs + heard.cpuMs)) / heard.packets,
      throughProcess: relayed.packets / heard.packets,
    };
  };
  await speak(); // compiles the code, and lets the first packets through the process
  const cost = await speak();
  await Promise.all([speaker.stop(), relay.stop(), listener.stop()]);
  return cost;
}

type Round = Record<PartyOptions['dataPlane'], Cost>;

/** The data planes take turns, because the machine's speed can drift by more than the kernel's relay costs. */
async function measureRound(): Promise<Round> {
  return { direct: await measure('direct'), proxy: await measure('proxy'), kernel: await measure('kernel') };
}

function report(results: readonly Round[], dataPlane: keyof Round): void {
  const figure = (read: (round: Round) => number): number => Number(median(results.map(read)).toPrecision(3));
  console.log(
    JSON.stringify({
      bench: 'sara',
      dataPlane,
      cpuUs: figure((round) => round[dataPlane].cpuUs),
      timesDirect: figure((round) => round[dataPlane].cpuUs / round.direct.cpuUs),
      throughProcess: figure((round) => round[dataPlane].throughProcess),
    }),
  );
}

try {
  if (shell(createNetwork)) {
    const results: Round[] = [];
    for (let round = 0; round < rounds; round++) results.push(await measureRound());
    for (const dataPlane of ['direct', 'proxy', 'kernel'] as const) report(results, dataPlane);
  } else console.log(JSON.stringify({ bench: 'sara', skipped: 'needs Linux, root and nftables' }));
} finally {
  shell(removeNetwork);
}
