import { randomBytes } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { TransportName } from '@rserpool/pool';
import type { HostAndPort } from '@rserpool/pool/internal';
import { idOf, nameOf, registrarNames } from '@rserpool/live-page/cast';
import type { Cause, PoolEvent } from '@rserpool/live-page/events';
import type { Deed } from '@rserpool/live-page/view';
import { type LivePage, serveLivePage } from '@rserpool/operations/live-page';
import { verbsOf } from './demo-component.ts';
import { DemoNetwork } from './demo-network.ts';
import type { DemoStep } from './demo-progress.ts';
import { DemoRecord } from './demo-record.ts';
import type { DemoMove, DemoResult } from './demo-result.ts';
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
 * of its live page.
 * @throws Error if a process does not start, or if the demo is interrupted
 */
export async function runDemo(
  options: DemoOptions,
): Promise<{ result: DemoResult; moves: readonly DemoMove[] }> {
  const { inviteAt, transport, progress, signal } = options;
  let isEnding = false;
  const record = new DemoRecord((who, event) => {
    if (!isEnding) options.onEvent(who, event);
  });
  const newKey = (): string => randomBytes(32).toString('hex');
  const usesTls = options.tls || transport === 'tls';
  const pool = { transport, keys: usesTls ? { tls: newKey(), cookies: newKey() } : undefined };
  const machines = new JoinedMachines(record);
  const invitation = inviteAt && (await machines.listen(inviteAt, progress));
  const network = new DemoNetwork({ ...options, host: invitation?.host ?? '127.0.0.1', pool }, record);
  const state: DemoState = {
    get components() {
      return [...network.components, ...machines.components];
    },
    record,
    verbsOf: (component) => (network.isStarted && !isEnding ? verbsOf(component, pool) : []),
  };
  const page = await serveLivePage({
    at: { host: '127.0.0.1', port: 0 },
    option: 'demo',
    source: 'processes',
    intervalMs: viewIntervalMs,
    view: (previous) => demoView(state, previous),
    act: (deed) => (network.isStarted ? act(state, deed) : 'The demo is still starting.'),
  });
  const stopStaggering = staggerUsers(network.of('user'), record);
  try {
    options.onPage(page.url);
    await network.start();
    if (invitation !== undefined) {
      machines.offer(pool, network.registrars);
      options.onInvitation(invitation);
    }
    if (options.durationMs === Infinity && page.viewerCount === 0)
      progress({ type: 'waiting', url: page.url });
    const visited = !(await playStory(state, page, options));
    if (visited) {
      progress({ type: 'visited' });
      await untilGone(page, signal);
    }
    progress({ type: 'ending' });
    isEnding = true;
    await network.endUsers();
    return { result: resultOf(record, visited), moves: record.moves };
  } finally {
    isEnding = true;
    stopStaggering();
    await Promise.all([page.close(), network.end('user')]);
    await Promise.all([machines.close(), network.end('element')]);
    await network.end('registrar');
  }
}

function resultOf({ users, takeovers, killed, crashed, totals }: DemoRecord, visited: boolean): DemoResult {
  return {
    users: users.toSorted((a, b) => (a.user < b.user ? -1 : 1)),
    takeovers,
    pictures: { parts: totals.parts, complete: totals.pictures, missingPoints: totals.missingPoints },
    killed,
    crashed,
    visited,
  };
}

/** @returns a sentence if the deed is impossible */
function act({ components, verbsOf }: DemoState, { verb, who }: Deed, cause?: Cause): string | undefined {
  const component = components.find(({ name }) => name === who);
  if (component === undefined) return `There is no ${who}.`;
  if (!verbsOf(component).includes(verb)) return `${who} cannot ${verb} now.`;
  component.act(verb, cause);
  return undefined;
}

/** Kills what is in use. @returns false as soon as somebody watches, who then decides instead */
async function playStory(
  state: DemoState,
  page: LivePage,
  { durationMs, signal }: DemoOptions,
): Promise<boolean> {
  const { record } = state;
  const killElementOf = (user: string): void => {
    const elementId = record.user(user).sessions.get('pings');
    if (elementId !== undefined)
      act(state, { verb: 'kill', who: nameOf(elementId) }, { why: `while it serves ${user}` });
  };
  const killBusiestRegistrar = (): void => {
    const owned = (name: string): readonly string[] => record.elementsOf(idOf(name)).map(nameOf);
    const [who] = registrarNames.toSorted((a, b) => owned(b).length - owned(a).length);
    if (who !== undefined) act(state, { verb: 'kill', who }, { watched: owned(who) });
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
