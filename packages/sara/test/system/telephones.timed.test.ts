import { execFileSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CallDetailRecord } from '@rserpool/sara';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, beforeAll, expect, onTestFailed, onTestFinished, test } from 'vitest';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { Baresip, Linphone, patience } from './telephones.ts';
import type { Telephone } from './telephones.ts';

const page = readFileSync(new URL('../../../../docs/tools/sara.md', import.meta.url), 'utf8');
const blocks = Array.from(
  page.slice(page.indexOf('## Recipe')).matchAll(/```\w+\n(.*?)```/gs),
  ([, text = '']) => text.trim(),
);
const [registrarLine = '', configuration = '', nodeLine = '', dispatcherLines = '', account = ''] = blocks;
const virtualIp = '10.9.0.100';
const publicIp = '203.0.113.100';
/** A machine that stalls causes takeovers, and silence counts anew from each. */
const timeoutPatience = { timeout: 50_000 };
const registered = /to \[?LinphoneRegistrationOk/;

/** Where the reader has installed the package. */
const project = mkdtempSync(join(tmpdir(), 'rserpool-recipe-'));

/** The machines of the recipe. */
class Office {
  readonly folder = mkdtempSync(join(tmpdir(), 'rserpool-phones-'));
  readonly dispatchers: CliProcess[] = [];
  /** Kamailio's processes, by address. */
  readonly servers = new Map<string, ChildProcess>();
  readonly #lan = new Lan({ insecure: false });
  readonly #machines = [this.#lan.machine(2), this.#lan.machine(3)] as const;
  #options: readonly string[] = [];

  async start(...options: readonly string[]): Promise<void> {
    onTestFinished(async () => {
      await this.#lan.close();
      rmSync(this.folder, { recursive: true });
    });
    onTestFailed(() =>
      console.log(this.dispatchers.map(({ stdout, stderr }) => `${stdout}\n${stderr}`).join('\n')),
    );
    // Other tests may keep this machine busy, which is no load of these servers.
    this.#options = [...options, '--admission', 'calls', '--call-records', join(this.folder, 'records')];
    writeFileSync(join(this.folder, 'keys.txt'), `sara:${'42'.repeat(32)}\n`, { mode: 0o600 });
    await this.#follow(this.#lan.machine(5), registrarLine).event('ready');
    await Promise.all([11, 12].map((number) => this.#startServer(this.#lan.machine(number))));
    await Promise.all([this.startDispatcher(0), this.startDispatcher(1)]);
  }

  async startDispatcher(index: 0 | 1): Promise<void> {
    const started = this.#follow(
      this.#machines[index],
      dispatcherLines.split('\n')[index] ?? '',
      ...this.#options,
    );
    this.dispatchers[index] = started;
    await started.event('standby-ready');
  }

  /** Kills the active dispatcher while these listen. @returns starts it again */
  async killDispatcher(...listeners: readonly Telephone[]): Promise<() => Promise<void>> {
    const index = this.#activeIndex;
    await allHear(...listeners);
    const sinceMs = Date.now() - 40;
    this.dispatchers[index]?.kill('SIGKILL');
    await allHear(...listeners);
    const gapMs = Math.max(0, ...listeners.map((phone) => phone.longestGapMs(sinceMs)));
    if (gapMs > 0) console.log(`longest gap in audio: ${gapMs.toFixed(0)} ms`);
    expect.soft(gapMs).toBeLessThan(200);
    return () => this.startDispatcher(index);
  }

  /** Ends the active dispatcher in order, and starts it again. */
  async restartDispatcher(): Promise<void> {
    const index = this.#activeIndex;
    this.dispatchers[index]?.kill('SIGTERM');
    expect((await this.dispatchers[index]?.end())?.code).toBe(0);
    await this.startDispatcher(index);
  }

  /** @returns the file with a new certificate of the virtual IP, and its key */
  certify(): string {
    const pem = join(this.folder, 'sara.pem');
    const request = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=${virtualIp} -keyout -`;
    writeFileSync(pem, execFileSync('openssl', request.split(' '), { stdio: 'pipe' }));
    return pem;
  }

  async linphone(name: string, number: number, trusted: string): Promise<Linphone> {
    const phone = new Linphone(this.#lan.machine(number), join(this.folder, name), name, virtualIp, trusted);
    onTestFailed(() => console.log(name, phone.log.slice(-20_000)));
    await phone.shows(registered);
    return phone;
  }

  /** @param domain the dispatcher, as the phone knows it */
  async phone(
    name: string,
    number: number,
    place: 'near' | 'behind NAT',
    domain = virtualIp,
    watched?: string,
  ): Promise<Baresip> {
    const machine = this.#lan.machine(number);
    if (place === 'behind NAT') {
      const router = this.#lan.machine(number + 100);
      router.ip('addr', 'add', `192.168.${number}.1/24`, 'dev', 'eth0');
      const mediaIp = `10.9.0.${number + 200}`; // a second public address
      router.ip('addr', 'add', `${mediaIp}/24`, 'dev', 'eth0');
      router.exec(
        'sh',
        '-c',
        'cd /proc/sys/net/ipv4; echo 1 > ip_forward; echo 0 | tee conf/*/send_redirects',
      );
      // It also stands for the 1:1 NAT of a cloud, which is the only way there for those who know the public address.
      router.exec(
        'nft',
        `table ip nat {
        chain guard { type filter hook prerouting priority raw; ip saddr 192.168.0.0/16 ip daddr != ${domain.split(';', 1).join()} drop; }
        chain cloud { type nat hook prerouting priority dstnat; ip daddr ${publicIp} dnat to ${virtualIp}; }
        chain home { type nat hook postrouting priority srcnat;
          ip saddr 192.168.0.0/16 udp dport >= 20000 snat to ${mediaIp} random; ip saddr 192.168.0.0/16 masquerade random; }
      }`,
      );
      machine.changeAddress(`192.168.${number}.2`);
      machine.ip('route', 'add', 'default', 'via', `192.168.${number}.1`);
    }
    const phone = new Baresip(
      machine,
      join(this.folder, name),
      account.replace(`ann@${virtualIp}`, `${name}@${domain}`),
      watched,
    );
    onTestFailed(() => console.log(name, phone.log.slice(-4_000)));
    await phone.shows(/200 OK.*1 binding/);
    return phone;
  }

  get records(): readonly CallDetailRecord[] {
    const lines = readFileSync(join(this.folder, 'records'), 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as CallDetailRecord);
  }

  get #activeIndex(): 0 | 1 {
    const log = this.dispatchers[0]?.stdout ?? '';
    return log.lastIndexOf('"active"') > log.lastIndexOf('"standby"') ? 0 : 1;
  }

  async #startServer(machine: Machine): Promise<void> {
    const file = join(this.folder, `${machine.address}.cfg`);
    const swapped = configuration.replaceAll(/(?<=10\.9\.0\.1)[12]/g, (last) => (last === '1' ? '2' : '1'));
    writeFileSync(file, `${machine.address === '10.9.0.11' ? configuration : swapped}\n`);
    // In a namespace of their own, its processes end together.
    const kamailio = machine.start(
      'unshare',
      '--pid',
      '--kill-child',
      'kamailio',
      '-DD',
      '-E',
      '-T',
      '-n',
      '1',
      '-f',
      file,
      '-Y',
      this.folder,
    );
    this.servers.set(machine.address, kamailio);
    await this.#follow(machine, nodeLine).event('registered');
  }

  #follow(machine: Machine, line: string, ...more: readonly string[]): CliProcess {
    const words = line.split(' ').map((word) => (word === 'keys.txt' ? join(this.folder, word) : word));
    const program = join(project, 'node_modules/.bin/rserpool');
    return machine.runNode(
      [...words.slice(2), ...more, '--json'],
      { NODE_PATH: '' },
      { program, cwd: project },
    );
  }
}

async function allHear(...phones: readonly Telephone[]): Promise<void> {
  await Promise.all(phones.map((phone) => phone.hears()));
}

const isSkipped = lacks(whyNoNetworks(), missingProgram('baresip', 'kamailio', 'nft', 'openssl', 'tcpdump'));

// The reader has the tarball and what the page says to install, and nothing else of this repository.
beforeAll(() => {
  if (isSkipped) return;
  const [root, packages] = [new URL('../../../..', import.meta.url), join(project, 'packages')];
  const npm = (...args: string[]): string => execFileSync('npm', args, { cwd: project, encoding: 'utf8' });
  execFileSync(process.execPath, ['scripts/npm-packages.ts', packages], { cwd: root });
  writeFileSync(join(project, 'package.json'), '{}');
  const tarball = npm('pack', '--silent', join(packages, 'rserpool')).trim();
  const named = page.match(/(?<=`npm install )[^`]+/g) ?? [];
  npm('install', '--prefer-offline', '--no-audit', '--no-fund', `./${tarball}`, ...named);
}, 300_000);
afterAll(() => rmSync(project, { recursive: true }));

test.skipIf(isSkipped)(
  'the recipe: when a server dies, its phones are reached, and watched again',
  async () => {
    const office = new Office();
    await office.start('--dead-after', '2');
    const ben = await office.phone('ben', 22, 'behind NAT');
    const ann = await office.phone('ann', 21, 'near', virtualIp, `sip:ben@${virtualIp}`);
    expect(ann.log).toContain('expires=300');
    await ann.shows(/Subscription-State: active/);
    await ben.shows(/SUBSCRIBE sip/);
    const [, home = ''] = /Record-Route: <sip:(10\.9\.0\.1[12])\b/.exec(ben.log) ?? [];
    office.servers.get(home)?.kill('SIGKILL');
    await ann.shows(/reason=deactivated/);
    await ann.shows(/200 OK[^]*CSeq: 2000000000 NOTIFY/);
    await ann.shows(/Subscription-State: active/);
    ann.press('/dial ben');
    await allHear(ann, ben);
  },
);

test.skipIf(isSkipped)(
  'the recipe: phones register, call both ways, hold and transfer, while dispatchers die',
  async () => {
    const office = new Office();
    await office.start();
    const [ann, ben, desk] = await Promise.all([
      office.phone('ann', 21, 'near'),
      office.phone('ben', 22, 'behind NAT'),
      office.phone('desk', 23, 'near'),
    ]);
    ann.press('/dial ben');
    const restart = await office.killDispatcher(ann, ben);
    ben.press('/hangup');
    await ann.shows(/terminated/);
    await restart();

    ben.press('/dial ann');
    await allHear(ann, ben);
    ann.press('/hold');
    await ann.shows(/a=recvonly/);
    await office.killDispatcher(); // baresip plays no music on hold
    ann.press('/resume');
    await allHear(ann, ben);
    ann.press(`/transfer sip:desk@${virtualIp}`);
    await ann.shows(/terminated/);
    await allHear(ben, desk);
    desk.press('/hangup');

    await expect
      .poll(() => office.records.map(({ reason }) => reason).sort(), patience)
      .toEqual([...Array<string>(3).fill('client-bye'), ...Array<string>(3).fill('server-bye')]);
    expect(new Set(office.records.map(({ server }) => server)).size).toBe(2);
  },
);

test.skipIf(isSkipped)('behind 1:1 NAT, with an inner address, TLS, and media in the kernel', async () => {
  const office = new Office();
  const options = `--advertise ${publicIp} --inner-address 10.9.0.101 --inner-interface eth0 --data-plane kernel --media-timeout 2`;
  await office.start(...options.split(' '), '--sip-tls-certificate', office.certify());
  const [ann, ben] = await Promise.all([
    office.phone('ann', 21, 'behind NAT', publicIp),
    office.phone('ben', 22, 'behind NAT', `${publicIp};transport=tls`),
  ]);
  ann.press('/dial ben');
  await office.killDispatcher(ann, ben);
  ben.press('/hangup');
  await ann.shows(/terminated/);
  await expect.poll(() => office.records.map(({ direction }) => direction), patience).toEqual(['in', 'out']);

  // The dispatcher sees one packet in 5 s, which must not pass for silence.
  ben.press('/dial ann');
  await allHear(ann, ben);
  const blindUntilMs = Date.now() + 8_500;
  while (Date.now() < blindUntilMs) await allHear(ann, ben);
  for (const { machine } of [ann, ben]) machine.plug('down');
  await expect
    .poll(() => office.records.slice(2).map(({ reason }) => reason), timeoutPatience)
    .toEqual(['silence', 'silence']);
});

test.skipIf(isSkipped || lacks(missingProgram('ffmpeg', 'linphonec')))(
  'Linphone on TLS registers, is called and calls, also through a restart, until both phones vanish',
  async () => {
    const office = new Office();
    const pem = office.certify();
    await office.start('--sip-tls-certificate', pem, '--media-timeout', '3');
    const [ann, lin] = await Promise.all([office.phone('ann', 21, 'near'), office.linphone('lin', 22, pem)]);
    expect(lin.log).not.toContain('pub-gruu');
    ann.press('/dial lin');
    await allHear(ann, lin);
    await office.restartDispatcher();
    await lin.shows(registered);
    await allHear(ann, lin);
    ann.press('/hangup');
    await lin.shows(/Call \d+ with .* ended/);

    lin.type(`call sip:ann@${virtualIp}`);
    await lin.shows(/Media streams established/);
    await allHear(ann, lin);
    for (const { machine } of [ann, lin]) machine.plug('down');
    await expect
      .poll(() => office.records.map(({ reason }) => reason).sort(), timeoutPatience)
      .toEqual(['client-bye', 'server-bye', 'silence', 'silence']);
    for (const { endedAt } of office.records) expect(Date.parse(endedAt)).toBeLessThan(Date.now() - 3_000);
  },
);
