import { idOf, kindOf, nameOf, userNames } from '@rserpool/live-page/cast';
import type { ComponentView, PictureView, PoolView } from '@rserpool/live-page/view';
import { type Component, verbsIn, verbsOf } from './demo-component.ts';
import type { DemoPool } from './demo-order.ts';
import type { DemoRecord } from './demo-record.ts';

const states = { off: 'off', works: 'works', hangs: 'hangs', unplugged: 'hangs', leaves: 'works' } as const;

/** Sessions with which an element looks full. */
const fullSessions = 6;

/** The demo at a moment. */
export interface DemoState {
  readonly components: readonly Component[];
  readonly record: DemoRecord;
  readonly pool: DemoPool;
  readonly phase: NonNullable<PoolView['phase']>;
}

/** What the live page shows of the demo. @param previous what this browser has got last */
export function demoView(state: DemoState, previous: PoolView | undefined): PoolView {
  const { components, record, pool, phase } = state;
  const hasGuests = components.some(({ machine }) => machine !== undefined);
  return {
    nowMs: record.log.nowMs,
    components: components.map((component) => ({
      name: component.name,
      kind: kindOf(component.name),
      state: states[component.phase],
      verbs: phase === 'running' ? verbsOf(component, pool) : [],
      ...doing(component.name, state),
      ...(component.phase !== 'works' && { activity: { type: component.phase } }),
      ...(hasGuests &&
        kindOf(component.name) === 'element' && { machine: component.machine ?? 'This machine' }),
    })),
    notes: record.log.notes,
    totals: record.totals,
    verbs: verbsIn(pool),
    phase,
    lastDeed: record.lastDeed,
    pictures: userNames.flatMap((user) => pictureOf(user, record, previous) ?? []),
  };
}

function pictureOf(user: string, record: DemoRecord, previous?: PoolView): PictureView | undefined {
  const { pictureNumber: number, parts, restingSinceMs } = record.user(user);
  if (number === 0) return undefined;
  const known = previous?.pictures?.find((picture) => picture.user === user && picture.number === number);
  return {
    user,
    number,
    hasEnded: restingSinceMs !== undefined,
    partCount: parts.length,
    newParts: parts.slice(known?.partCount),
  };
}

type Doing = Pick<ComponentView, 'activity' | 'load' | 'isMidTile' | 'home' | 'sessions'>;

function doing(name: string, { record, components }: DemoState): Doing {
  if (kindOf(name) === 'registrar')
    return { activity: { type: 'watches', watched: record.homes.elementsOf(idOf(name)).length } };
  if (kindOf(name) === 'user') {
    const { elementIds, pingedElementId: pinged } = record.user(name);
    const sessions: Record<string, number> = {};
    for (const element of elementIds.map(nameOf)) sessions[element] = (sessions[element] ?? 0) + 1;
    if (pinged === undefined) return { activity: { type: 'searches' }, sessions };
    return { activity: { type: 'uses', sessions: elementIds.length, pinged: nameOf(pinged) }, sessions };
  }
  const served = userNames.flatMap((user) => record.user(user).elementIds);
  const count = served.filter((elementId) => elementId === idOf(name)).length;
  // A user that hangs would not move its tiles.
  const workingUsers = components.filter((each) => kindOf(each.name) === 'user' && each.phase === 'works');
  const homeId = record.homes.homeOf(idOf(name));
  const home = homeId === undefined ? undefined : nameOf(homeId);
  return {
    activity: { type: 'serves', sessions: count, home },
    load: Math.min(count / fullSessions, 1),
    isMidTile: workingUsers.some((user) => record.user(user.name).isMidTileAt(idOf(name))),
    ...(home !== undefined && { home }),
  };
}
