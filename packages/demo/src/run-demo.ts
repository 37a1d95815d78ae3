import { randomBytes } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { TransportName } from '@rserpool/pool';
import type { HostAndPort } from '@rserpool/pool/internal';
import { idOf, nameOf, registrarNames } from '@rserpool/live-page/cast';
import type { PoolEvent } from '@rserpool/live-page/events';
import { type LivePage, serveLivePage } from '@rserpool/operations/live-page';
import { doDeed } from './demo-deed.ts';
import { DemoNetwork } from './demo-network.ts';
import type { DemoStep } from './demo-progress.ts';
import { DemoRecord } from './demo-record.ts';
import type { DemoEnd } from './demo-result.ts';
import { type DemoState, demoView } from './demo-view.ts';
import type { Invitation } from './invitation.ts';
import { JoinedMachines } from './joined-machines.ts';
import { staggerUsers } from './stagger-users.ts';

export interface DemoOptions {
  /** How long the users send pings, if nobody watches in a browser. Infinity waits for somebody. */
  readonly durationMs: number;
  readonly pingIntervalMs: number;
  readonly transport: TransportName;
  /** Use TLS with a pre-shared key, and encrypt state cookies with another key. */
  readonly tls: boolean;
  /** Where other machines can join. Without it, everything stays on the loopback interface. */
  readonly inviteAt: HostAndPort | undefined;
  /** Lets the pool listen beyond loopback without TLS. */
  readonly insecure: boolean;
  /** Stops the demo early. It still shuts down every process. */
  readonly signal: AbortSignal;
  /** Is called when the shutdown begins. If the returned signal fires, the processes are killed instead of awaited. */
  readonly catchNextSignal: () => AbortSignal;
  /** Receives the address of the live page, before any process starts. */
  readonly onPage: (url: string) => void;
  /** Is called as soon as other machines can join. */
  readonly onInvitation: (invitation: Invitation) => void;
  /** Receives each thing that happens to a component. */
  readonly onEvent: (who: string, event: PoolEvent) => void;
  /** Receives each step of the demo itself. */
  readonly progress: (step: DemoStep) => void;
}

const viewIntervalMs = 200;
/** How often the demo looks whether somebody watches. */
const lookIntervalMs = 100;
/** A browser that reloads the page is back sooner. */
const goneAfterMs = 5_000;

/**
 * Runs the demo: users send pings and get pictures while elements and a registrar are killed, by a story or by visitors
 * of its live page. It also has a result if it is interrupted.
 * @throws Error if a process does not start
 */
export async function runDemo(options: DemoOptions): Promise<DemoEnd> {
  const { inviteAt, transport, progress, signal } = options;
  const record = new DemoRecord(options.onEvent);
  const newKey = (): string => randomBytes(32).toString('hex');
  const usesTls = options.tls || transport === 'tls';
  const pool = { transport, keys: usesTls ? { tls: newKey(), cookies: newKey() } : undefined };
  const machines = new JoinedMachines(record);
  const invitation = inviteAt && (await machines.listen(inviteAt, progress));
  const network = new DemoNetwork({ ...options, host: invitation?.host ?? '127.0.0.1', pool }, record);
  let phase: DemoState['phase'] = 'starting';
  const state = (): DemoState => ({
    components: [...network.components, ...machines.components],
    record,
    pool,
    phase,
  });
  const page = await serveLivePage({
    at: { host: '127.0.0.1', port: 0 },
    option: 'demo',
    source: 'processes',
    intervalMs: viewIntervalMs,
    view: (previous) => demoView(state(), previous),
    act: (deed) => doDeed(state(), deed),
  });
  const stopStaggering = staggerUsers(network.of('user'), record);
  let visited = false;
  try {
    options.onPage(page.url);
    await network.start();
    phase = 'running';
    if (invitation !== undefined) {
      machines.offer(pool, network.registrars);
      options.onInvitation(invitation);
    }
    if (options.durationMs === Infinity && page.viewerCount === 0)
      progress({ type: 'waiting', url: page.url });
    visited = !(await playStory(state, page, options));
    if (visited) {
      progress({ type: 'visited' });
      await untilGone(page, signal);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    const hurry = options.catchNextSignal();
    if (phase === 'running') progress({ type: 'ending' });
    phase = 'ending';
    stopStaggering();
    await network.endUsers(hurry);
    record.close();
    await Promise.all([machines.close(), network.end('element', hurry)]);
    await network.end('registrar', hurry);
    phase = 'ended';
    await page.close();
  }
  const result = { ...record.result, visited, interrupted: signal.aborted };
  return { result, moves: record.moves, totals: record.totals };
}

/** Kills what is in use. @returns false as soon as somebody watches, who then decides instead */
async function playStory(
  state: () => DemoState,
  page: LivePage,
  { durationMs, signal }: DemoOptions,
): Promise<boolean> {
  const { record } = state();
  const killElementOf = (user: string): void => {
    const elementId = record.user(user).pingedElementId;
    if (elementId !== undefined) doDeed(state(), { verb: 'kill', who: nameOf(elementId) }, { served: user });
  };
  const killBusiestRegistrar = (): void => {
    const owned = (name: string): readonly string[] => record.homes.elementsOf(idOf(name)).map(nameOf);
    const [who] = registrarNames.toSorted((a, b) => owned(b).length - owned(a).length);
    if (who !== undefined) doDeed(state(), { verb: 'kill', who }, { watched: owned(who) });
  };
  const steps = [
    [0.2, () => killElementOf('Anna')],
    [0.4, killBusiestRegistrar],
    [0.8, () => killElementOf('Ben')],
    [1, () => undefined],
  ] as const;
  const startMs = performance.now();
  for (const [fraction, step] of steps) {
    while (performance.now() < startMs + durationMs * fraction && page.viewerCount === 0)
      await setTimeout(lookIntervalMs, undefined, { signal });
    if (page.viewerCount > 0) return false;
    step();
  }
  return true;
}

async function untilGone(page: LivePage, signal: AbortSignal): Promise<void> {
  for (let seenMs = performance.now(); performance.now() - seenMs < goneAfterMs;) {
    await setTimeout(lookIntervalMs, undefined, { signal });
    if (page.viewerCount > 0) seenMs = performance.now();
  }
}
