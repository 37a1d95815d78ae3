// Our transport over kernel SCTP passes the transport compliance suite
// timeout: 600
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { transportCompliance } from '@rserpool/testkit';
import type { ComplianceWorld } from '@rserpool/testkit';
import { SctpKernelTransport } from '@rserpool/transport';

const loopback = { protocol: 'sctp', port: 0, use: 'data-control', addresses: ['127.0.0.1'] } as const;
const limits = { maxMessageBytes: 200_000, highWaterBytes: 200_000, lowWaterBytes: 50_000 };

/** Detects a dead peer after about 5 s, because an emulated machine can pause for a second. */
const parameters = {
  rtoInitialMs: 500,
  rtoMinMs: 300,
  rtoMaxMs: 1_000,
  heartbeatIntervalMs: 200,
  pathMaxRetransmissions: 4,
  associationMaxRetransmissions: 4,
};

/** Sets or removes what netem does to all packets on the loopback interface. */
function netem(action: 'replace' | 'delete', ...what: readonly string[]): void {
  execFileSync('tc', [
    'qdisc',
    action,
    'dev',
    'lo',
    'root',
    ...(action === 'replace' ? ['netem', ...what] : []),
  ]);
}

async function kernelWorld(): Promise<ComplianceWorld> {
  const transport = await SctpKernelTransport.open({
    limits,
    parameters,
    log: (level, event, fields) => console.log(level, event, JSON.stringify(fields)),
  });
  let isCut = false;
  const cut = (): void => {
    isCut = true;
    netem('replace', 'loss', '100%');
  };
  return {
    server: transport,
    client: transport,
    listenAt: loopback,
    nobody: { ...loopback, port: 9 },
    maxMessageBytes: limits.maxMessageBytes,
    highWaterBytes: limits.highWaterBytes,
    heartbeatTimeoutMs: 5_000,
    streams: 256,
    undeliveredIsExact: false,
    cut,
    killServer: cut, // simulates a dead machine, because for a dead process the kernel would notify the peers
    close: () => {
      if (isCut) netem('delete');
    },
  };
}

// The kernel keeps its window and its acknowledgements to itself, and queues its notifications behind unread messages.
transportCompliance('Kernel SCTP', kernelWorld, { describe, it }, [
  'both sides send at full speed, and both pause until they have room',
  'a paused side notices a dead peer, also if it waits for room and messages wait for it',
  'both sides see a large message move',
]);
