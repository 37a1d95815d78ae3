import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { Subprocess } from '@rserpool/runtime/subprocess';

/** Beside the log of the scenario, so that it can be read afterwards. */
export const captureFile = `/job/${basename(process.argv[1] ?? '', '.mjs')}.pcapng`;

/** Captures all packets at UDP port 9899 on some interfaces. */
export class Capture {
  readonly #dumpcap: Subprocess;

  private constructor(dumpcap: Subprocess) {
    this.#dumpcap = dumpcap;
  }

  /** Resolves when the capture has started. If tshark is not installed, exits with code 77 and the reason. */
  static async start(interfaces: readonly string[]): Promise<Capture> {
    if (!existsSync('/usr/bin/tshark')) {
      console.log('tshark is not installed (package tshark)');
      process.exit(77);
    }
    const where = interfaces.flatMap((name) => ['-i', name]);
    const dumpcap = new Subprocess(['dumpcap', '-q', ...where, '-f', 'udp port 9899', '-w', captureFile]);
    // It prints `File: ...` after it has opened the interfaces and the file.
    await dumpcap.stderr.take((line) => line.includes('File:'));
    return new Capture(dumpcap);
  }

  /** Ends the capture, and lets tshark check the packets from these addresses. */
  async check(sources: readonly string[]): Promise<PacketReport> {
    await this.#dumpcap.stop('SIGINT');
    return dissect(sources);
  }
}

export interface PacketReport {
  /** Number of checked packets. */
  readonly packets: number;
  /** Errors with the number of the frame. */
  readonly errors: readonly string[];
  /** Number of packets for each other remark of tshark, such as retransmissions. */
  readonly remarks: Readonly<Record<string, number>>;
}

/** Severities of expert information. */
const errorSeverity = 0x0080_0000;
const fields = [
  'frame.number',
  'sctp.checksum.status',
  '_ws.malformed',
  '_ws.expert.severity',
  '_ws.expert.message',
];
const goodChecksum = '1';

function dissect(sources: readonly string[]): PacketReport {
  const ours = sources
    .map((address) => `ip${address.includes(':') ? 'v6' : ''}.src == ${address}`)
    .join(' || ');
  const output = execFileSync(
    'tshark',
    [
      ...['-r', captureFile, '-d', 'udp.port==9899,sctp', '-Y', `sctp && !icmp && !icmpv6 && (${ours})`],
      ...['-o', 'sctp.checksum:CRC 32c', '-o', 'sctp.ulp_dissection:FALSE'],
      ...['-T', 'fields', '-E', 'separator=/t', '-E', 'occurrence=a', '-E', 'aggregator=;'],
      ...fields.flatMap((field) => ['-e', field]),
    ],
    { encoding: 'utf8', maxBuffer: 2 ** 28, stdio: ['ignore', 'pipe', 'inherit'] },
  );
  const errors: string[] = [];
  const remarks: Record<string, number> = {};
  const lines = output.split('\n').slice(0, -1);
  for (const line of lines) {
    const [frame = '', checksum = '', malformed = '', severities = '', messages = ''] = line.split('\t');
    const isBad =
      checksum !== goodChecksum ||
      malformed !== '' ||
      severities.split(';').some((one) => Number(one) >= errorSeverity);
    if (isBad) errors.push(`frame ${frame}: checksum ${checksum}, ${malformed} ${messages}`);
    else
      for (const remark of new Set(messages.split(';')))
        if (remark !== '') remarks[remark] = (remarks[remark] ?? 0) + 1;
  }
  return { packets: lines.length, errors, remarks };
}
