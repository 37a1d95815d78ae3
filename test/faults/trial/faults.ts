// Carries out the faults of a schedule.
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Machine } from '@rserpool/testkit/lan';
import { nowMs } from './events.ts';
import type { Journal } from './journal.ts';
import { until } from './member.ts';
import type { Member } from './member.ts';
import { faultText, hosts } from './schedule.ts';
import type { Fault, LineFaultKind, ProcessFaultKind, Track } from './schedule.ts';
import type { Site } from './site.ts';
import { ports } from './traffic/web-service.ts';

/** The slow line: rate in bit/s, and queue in ms. While it is throttled, the largest message takes longer than a server may be silent. */
export const slowLine = { usual: [40_000_000, 100], throttled: [1_500_000, 300] } as const;

/** Rules of nftables for the packets that a host gets from its line, and for those that it sends. */
const rules: Record<Exclude<LineFaultKind, 'throttle'>, readonly [inward: string, outward: string]> = {
  cut: ['drop', 'drop'],
  'cut-inward': ['drop', 'accept'],
  'cut-outward': ['accept', 'drop'],
  loss: ['numgen random mod 100 < 10 drop', 'numgen random mod 100 < 10 drop'],
  // Byte 64 is behind the headers. A virtual line has no checksums, so the damage reaches TLS or SCTP.
  corrupt: ['numgen random mod 100 < 3 @th,512,8 set 0x55', 'numgen random mod 100 < 3 @th,512,8 set 0x55'],
  reset: ['meta l4proto tcp reject with tcp reset', 'accept'],
};

type Last = () => Promise<unknown>;

/** Resolves when the last fault of a round is over, and all processes are ready. A fault waits for the one before it in its track. */
export async function runRound(
  site: Site,
  tracks: readonly Track[],
  journal: Journal,
  signal: AbortSignal,
): Promise<void> {
  const startMs = nowMs();
  const run = async (track: Track): Promise<void> => {
    for (const fault of track) {
      await sleep(Math.max(0, startMs + fault.atMs - nowMs()), undefined, { signal });
      const entry = { fault, fromMs: nowMs(), toMs: Infinity };
      journal.history.faults.push(entry);
      journal.note(`${faultText(fault)} for ${fault.durationMs} ms`);
      await apply(site, fault, () => sleep(fault.durationMs, undefined, { signal }));
      entry.toMs = nowMs();
      journal.write('trial', `over: ${faultText(fault)}`);
    }
  };
  await Promise.all(tracks.map(run));
}

async function apply(site: Site, fault: Fault, last: Last): Promise<void> {
  if (fault.on === 'line') await harmLine(site.machine(fault.host), fault.kind, last);
  else if (fault.on !== 'all registrars')
    await harmProcess(site, site.member(fault.member), fault.kind, last);
  else {
    // Nobody is left who could tell them of the servers, so they return empty.
    await Promise.all(site.of('registrar').map((registrar) => registrar.kill()));
    await last();
    await Promise.all(site.of('registrar').map((registrar) => registrar.start()));
  }
}

async function harmLine(machine: Machine, kind: LineFaultKind, last: Last): Promise<void> {
  if (kind === 'throttle') {
    machine.limitRate(...slowLine.throttled);
    await last();
    machine.limitRate(...slowLine.usual);
    return;
  }
  const [inward, outward] = rules[kind];
  // Nothing protects the plain TCP of the web servers from a wrong bit.
  const spared = kind === 'corrupt' ? `th sport ${ports.web} accept; th dport ${ports.web} accept;` : '';
  // At the device, since a sender gets an error for a packet that its own IP layer drops.
  const out = `chain outward { type filter hook egress device eth0 priority 0; ${spared} meta protocol ip ${outward}; }`;
  const into = `chain inward { type filter hook input priority 0; ${spared} iifname eth0 ${inward}; }`;
  machine.exec('nft', `table inet fault { ${into}; }; table netdev fault { ${out}; }`);
  await last();
  machine.exec('nft', 'flush ruleset');
}

async function harmProcess(site: Site, member: Member, kind: ProcessFaultKind, last: Last): Promise<void> {
  if (kind === 'stop') {
    member.signal('SIGSTOP');
    await last();
    member.signal('SIGCONT');
  } else if (kind === 'slow') {
    // It runs for a fifth of each half second.
    let tick = 0;
    const timer = setInterval(() => member.signal(tick++ % 5 === 4 ? 'SIGCONT' : 'SIGSTOP'), 100);
    await last().finally(() => clearInterval(timer));
    member.signal('SIGCONT');
  } else if (kind === 'throw' || kind === 'hang') {
    const file = `${site.ailmentPath(member.name)}.${kind}`;
    writeFileSync(file, '');
    await last();
    rmSync(file);
  } else if (kind === 'drain') {
    await steer(site, member);
    await last();
    await steer(site, member, '--resume');
  } else {
    await (kind === 'restart' ? member.end() : member.kill());
    await last();
    if (kind === 'replace') member.replacements++;
    await member.start();
    if (member.role === 'client') member.go();
  }
}

/** Like an operator, it tries the next registrar if the command fails, since other faults go on. It trusts the exit code. */
function steer(site: Site, { name, host }: Member, ...options: readonly string[]): Promise<void> {
  let tries = 0;
  return until(async () => {
    const { address } = site.machine(1 + ((host + tries++) % hosts.length));
    const { code, stderr } = await site.run(
      host,
      'operator',
      'drain',
      address,
      '--label',
      `name=${name}`,
      ...options,
    );
    return code === 0 ? undefined : `rserpool drain ${options.join(' ')} fails for ${name}: ${stderr}`;
  }, 1_000);
}
