import type { PoolProcess } from '@rserpool/virtual-network';
import { isMidTile } from '../pictures.ts';
import type { ComponentView, PoolView, Verb } from '../view.ts';
import { verbs as allVerbs } from './action.ts';
import { elementNames, idOf, kindOf, registrarNames, userNames } from './cast.ts';
import type { Scene } from './scene.ts';
import type { WorldLog } from './world-log.ts';

/** Sessions with which an element looks full. */
const fullSessions = 6;

export function viewOf(scene: Scene): PoolView {
  const { parts, pictures, missingPoints, moved } = scene.totals;
  const midTileIds = userNames
    .filter((name) => scene.process(name)?.node.suspended === false) // a user that hangs would not move its tiles
    .flatMap((name) => scene.tilesInProgress(name))
    .filter(({ share }) => isMidTile(share))
    .map(({ painterId }) => painterId);
  return {
    nowMs: scene.nowMs,
    components: [...registrarNames, ...elementNames, ...userNames].map((name) => {
      const named = { name, kind: kindOf(name) };
      const elementIds = scene.tilesInProgress(name).map(({ elementId }) => elementId);
      const component = componentOf(named, scene.process(name), scene.log, elementIds);
      if (scene.unplugged.has(name)) return { ...component, activity: { type: 'unplugged' } };
      return named.kind === 'element'
        ? { ...component, isMidTile: midTileIds.includes(idOf(name)) }
        : component;
    }),
    notes: scene.log.notes,
    verbs: allVerbs,
    totals: [
      { of: 'parts', count: parts },
      { of: 'pictures', count: pictures },
      { of: 'lost-points', count: missingPoints },
      { of: 'moved-sessions', count: moved },
      { of: 'longest-pause', durationMs: scene.longestPauseMs },
    ],
  };
}

/**
 * @param process undefined if it is off
 * @param elementIds of a user's sessions; undefined for those that have no element at the moment
 */
export function componentOf(
  named: Pick<ComponentView, 'name' | 'title' | 'kind'>,
  process: PoolProcess | undefined,
  log: WorldLog,
  elementIds: readonly (number | undefined)[],
): ComponentView {
  if (process === undefined) return { ...named, activity: { type: 'off' }, state: 'off', verbs: ['start'] };
  if (process.node.suspended)
    return { ...named, activity: { type: 'hangs' }, state: 'hangs', verbs: ['kill', 'unplug', 'wake'] };
  const verbs: readonly Verb[] = ['kill', 'unplug', 'hang'];
  const component = { ...named, state: 'works', verbs } as const;
  if (process.kind === 'registrar') {
    const { handlespace, id } = process.engine;
    const [listed, watched] = [handlespace.elementCount, handlespace.ownedCount(id)];
    return { ...component, activity: { type: 'watches', listed, watched } };
  }
  if (process.kind === 'element') {
    const count = process.service.sessionCount;
    const load = Math.min(count / fullSessions, 1);
    if (!process.engine.acceptsSessions)
      return { ...component, activity: { type: 'deregistered' }, load, verbs: ['start', 'kill'] };
    // By its address, since an element learns the registrar's identifier only with the first keep-alive.
    const [address] = process.engine.state.home?.addresses ?? [];
    const registrar =
      address === undefined ? undefined : process.world.process(process.world.nameOf(address));
    // The element may not have noticed yet that its registrar is off or hangs.
    const home = registrar?.node.suspended === false ? registrar.name : undefined;
    return {
      ...component,
      activity: { type: 'serves', sessions: count, home },
      load,
      verbs: [...verbs, 'drain'],
      ...(home !== undefined && { home }),
    };
  }
  const sessions: Record<string, number> = {};
  for (const elementId of elementIds) {
    const element = log.elementName(elementId);
    if (element !== undefined) sessions[element] = (sessions[element] ?? 0) + 1;
  }
  const count = Object.values(sessions).reduce((sum, some) => sum + some, 0);
  if (count === 0 && elementIds.length > 0) return { ...component, activity: { type: 'searches' }, sessions };
  return { ...component, activity: { type: 'uses', sessions: count }, sessions };
}
