import { spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';

const python = '/usr/bin/python3';
const rtspServer = fileURLToPath(new URL('./rtsp-server.py', import.meta.url));
const missing = [
  ['nft', '--version'],
  ['ffmpeg', '-version'],
  [python, '-c', "import gi; gi.require_version('GstRtspServer', '1.0')"],
].find(([program = '', ...args]) => spawnSync(program, args).status !== 0);
const reason = whyNoNetworks() ?? (missing && `this fails: ${missing.join(' ')}`);

const address = '10.9.0.100';
const rtspPort = 554;
const settleMs = 1_000;
const pauseMs = 500;

const folder = mkdtempSync(join(tmpdir(), 'rserpool-direct-'));
afterAll(() => rmSync(folder, { recursive: true }));
const keys = join(folder, 'keys.txt');
writeFileSync(keys, `sara:${'42'.repeat(32)}\n`, { mode: 0o600 });

/** How long a program has printed nothing, which prints all the time what it gets. */
class Receiver {
  hasEnded = false;
  #heardAtMs = Infinity;
  #silenceMs = 0;

  constructor(program: ChildProcess) {
    program.stdout?.on('data', () => {
      this.#silenceMs = this.silenceMs;
      this.#heardAtMs = performance.now();
    });
    program.on('exit', () => (this.hasEnded = true));
  }

  /** The longest since the last call of `forget`. */
  get silenceMs(): number {
    return Math.max(this.#silenceMs, performance.now() - this.#heardAtMs);
  }

  /** Waits until it gets something without pauses. */
  async begin(): Promise<void> {
    await expect.poll(() => this.#heardAtMs, { timeout: 30_000 }).toBeLessThan(Infinity);
    const nextSilenceMs = async (): Promise<number> => {
      this.#silenceMs = 0;
      await sleep(settleMs);
      return this.silenceMs;
    };
    await expect.poll(nextSilenceMs, { timeout: 30_000 }).toBeLessThan(pauseMs);
  }
}

/** Two servers, and two dispatchers that share an address. */
class ServiceLan {
  readonly #lan = new Lan();
  readonly servers = [this.#lan.machine(11), this.#lan.machine(12)] as const;
  readonly client = this.#lan.machine(7);
  readonly dispatchers = [this.#lan.machine(2), this.#lan.machine(3)] as const;

  static async start(): Promise<ServiceLan> {
    const lan = new ServiceLan();
    onTestFinished(() => lan.#lan.close());
    const [{ address: host }] = lan.servers;
    await lan.servers[0].run('registrar', '--asap', host, '--enrp', host, '--json').event('ready');
    return lan;
  }

  /** Starts a program on each server that listens at the port, and prints something then. */
  async serve(
    port: number,
    ...server: readonly [program: string, ...args: readonly string[]]
  ): Promise<void> {
    for (const machine of this.servers) {
      const { stdout } = machine.start(...server);
      if (stdout !== null) await once(stdout, 'data');
      const node = [
        'sara',
        'node',
        '--pool',
        `Pool${port}`,
        '--service',
        `tcp:${port}`,
        '--address',
        address,
      ];
      await machine.run(...node, ...this.#shared).event('registered');
    }
  }

  /** @param partner whether there is another one, which gets a copy of the connections */
  startDispatcher(port: number, machine: Machine, partner?: Machine): CliProcess {
    const protocol = port === rtspPort ? ['--rtsp', '--data-plane', 'direct'] : ['--tcp'];
    return machine.run(
      ...[
        'sara',
        'dispatcher',
        '--admission',
        'calls',
        ...protocol,
        '--pool',
        `Pool${port}`,
        '--address',
        `${address}:${port}`,
      ],
      ...['--interface', 'eth0', '--id', machine.address.split('.').at(-1) ?? '', ...this.#shared],
      ...(partner === undefined
        ? []
        : ['--listen', machine.address, '--partner', partner.address, '--partner-keys', keys]),
    );
  }

  /** @returns what a viewer sees who uses this transport */
  async watch(transport: 'udp' | 'tcp'): Promise<Receiver> {
    const input = ['-rtsp_transport', transport, '-i', `rtsp://${address}/camera`];
    const output = ['-c', 'copy', '-flush_packets', '1', '-f', 'framecrc', 'pipe:1'];
    const ffmpeg = this.client.start('ffmpeg', '-nostdin', '-loglevel', 'error', ...input, ...output);
    const viewer = new Receiver(ffmpeg);
    await viewer.begin();
    return viewer;
  }

  get #shared(): readonly string[] {
    return ['--registrar', this.servers[0].address, '--json'];
  }
}

describe.skipIf(lacks(reason))(
  `connections over TCP that survive their dispatcher${reason === undefined ? '' : ` (skipped: ${reason})`}`,
  () => {
    test('videos go on when it is cut off or dies, but not if the other one knows nothing of them', async () => {
      const lan = await ServiceLan.start();
      await lan.serve(rtspPort, python, rtspServer, '0.0.0.0', String(rtspPort), 'snow');
      const [first, second] = lan.dispatchers;
      const active = lan.startDispatcher(rtspPort, first, second);
      await active.event('active');
      const other = lan.startDispatcher(rtspPort, second, first);
      await other.event('started');
      // In turn: GStreamer's shared pipeline may freeze one of two viewers that start together.
      const viewers = [await lan.watch('tcp'), await lan.watch('udp')] as const;
      const expectNoPause = async (): Promise<void> => {
        await sleep(settleMs);
        const silences = viewers.map(({ silenceMs }) => silenceMs);
        console.log(`longest silences: ${silences.map((silence) => `${silence.toFixed(0)} ms`).join(', ')}`);
        expect(viewers.map(({ hasEnded }) => hasEnded)).toEqual([false, false]);
        expect(Math.max(...silences)).toBeLessThan(pauseMs);
      };

      first.plug('down');
      expect(await other.event('active')).toMatchObject({ calls: viewers.length });
      await expectNoPause();
      first.plug('up');
      await active.event('standby');
      await sleep(settleMs); // it gets the connections back
      other.kill('SIGKILL');
      await expectNoPause();

      active.kill('SIGKILL');
      await lan.startDispatcher(rtspPort, second).event('active');
      await expect.poll(() => viewers[0].hasEnded, { timeout: 10_000 }).toBe(true);
    });
  },
);
