import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from '@rserpool/testkit/lan';
import { expect, onTestFinished } from 'vitest';

export const patience = { timeout: 20_000 };

/** What a softphone logs, and the audio that reaches its machine. */
export class Telephone {
  log = '';
  readonly machine: Machine;
  #seen = 0;
  #capture = '';

  constructor(machine: Machine) {
    this.machine = machine;
    // 20 ms of G.711 with the headers of RTP and UDP.
    machine
      .start('sh', '-c', "exec tcpdump -lnqtt --immediate-mode -Q in -i eth0 'udp[4:2] = 180' 2>&1")
      .stdout?.on('data', (text) => (this.#capture += String(text)));
  }

  /** Waits until it has logged something since the last time. */
  async shows(pattern: RegExp): Promise<void> {
    await expect
      .poll(() => pattern.test(this.log.slice(this.#seen)), { ...patience, message: String(pattern) })
      .toBe(true);
    this.#seen += this.log.slice(this.#seen).search(pattern) + 1;
  }

  /** Waits for half a second of audio. */
  async hears(): Promise<void> {
    const nowMs = Date.now();
    await expect.poll(() => this.#arrivalsSince(nowMs).length, patience).toBeGreaterThan(25);
  }

  longestGapMs(sinceMs: number): number {
    const times = this.#arrivalsSince(sinceMs);
    return Math.max(...times.map((atMs, index) => atMs - (times[index - 1] ?? sinceMs)));
  }

  #arrivalsSince(sinceMs: number): readonly number[] {
    return Array.from(
      this.#capture.matchAll(/^(\d+\.\d+) IP/gm),
      ([, seconds]) => 1_000 * Number(seconds),
    ).filter((atMs) => atMs > sinceMs);
  }
}

/** A baresip that answers by itself, says one long tone, and may subscribe to the presence of another phone. */
export class Baresip extends Telephone {
  constructor(machine: Machine, folder: string, line: string, watched?: string) {
    super(machine);
    const settings = [
      'module_path /usr/lib/baresip/modules',
      ...['cons', 'g711', 'ausine', 'aubridge'].map((name) => `module ${name}.so`),
      'module_tmp account.so',
      'module_app menu.so',
      'module_app contact.so',
      'module_app presence.so',
      'cons_listen 127.0.0.1:5555',
      'audio_source ausine,440',
      'audio_player aubridge,nowhere',
      'ausrc_srate 48000',
      'ausrc_channels 2',
      'call_max_calls 4',
    ];
    mkdirSync(folder);
    writeFileSync(join(folder, 'config'), `${settings.join('\n')}\n`);
    writeFileSync(join(folder, 'accounts'), `${line};answermode=auto\n`);
    writeFileSync(join(folder, 'contacts'), watched === undefined ? '' : `<${watched}>;presence=p2p\n`);
    machine
      .start('sh', '-c', 'exec baresip -4 -s -f "$0" 2>&1', folder)
      .stdout?.on('data', (text) => (this.log += String(text)));
  }

  press(command: string): void {
    this.machine.exec('bash', '-c', 'echo "$0" > /dev/udp/127.0.0.1/5555', command);
  }
}

/** A Linphone that registers over TLS, checks the certificate, answers by itself, and says one long tone. Its log has the SIP messages. */
export class Linphone extends Telephone {
  readonly #process: ChildProcessWithoutNullStreams;

  /** @param trusted a file with certificates */
  constructor(machine: Machine, folder: string, user: string, host: string, trusted: string) {
    super(machine);
    const settings = [
      '[sip]',
      `root_ca=${trusted}`,
      'verify_server_certs=1',
      'use_ipv6=0',
      // A machine that stalls causes a takeover, during which connections are refused. By default, it would then wait a minute.
      'refresher_retry_after=1000',
      'default_proxy=0',
      '[proxy_0]',
      `reg_proxy=<sip:${host};transport=tls>`,
      `reg_route=<sip:${host};transport=tls;lr>`,
      `reg_identity=sip:${user}@${host}`,
      'reg_expires=3600',
      'reg_sendregister=1',
    ];
    // Without a default route, Linphone finds after 5 s that it has no network, and closes its connection.
    machine.ip('route', 'add', 'default', 'dev', 'eth0');
    mkdirSync(join(folder, '.local/share/linphone'), { recursive: true });
    writeFileSync(join(folder, 'linphonerc'), `${settings.join('\n')}\n`);
    const tone = join(folder, 'tone.wav');
    execFileSync('ffmpeg', ['-f', 'lavfi', '-i', 'sine=r=8000:d=120', tone], { stdio: 'pipe' });
    const [program, ...words] = [
      ...machine.within,
      'stdbuf',
      '-oL',
      'linphonec',
      '-a',
      '-d',
      '3',
      '-c',
      join(folder, 'linphonerc'),
    ];
    this.#process = spawn(program, words, { env: { PATH: process.env['PATH'], HOME: folder } });
    onTestFinished(() => void this.#process.kill('SIGKILL'));
    for (const output of [this.#process.stdout, this.#process.stderr])
      output.on('data', (text) => (this.log += String(text)));
    this.type('soundcard use files');
    this.type(`play ${tone}`);
  }

  type(command: string): void {
    this.#process.stdin.write(`${command}\n`);
  }
}
