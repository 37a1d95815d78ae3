import type {
  HandleResolution,
  HandleResolutionResponse,
  PoolElementParameter,
  PoolHandle,
} from '@rserpool/wire';
import { CauseCode, descriptionSizeBytes, hasLabels, poolHandleText, textBytes } from '@rserpool/wire';
import {
  elementWithoutLoopback,
  hasLoopback,
  onlyLoopbackText,
  withoutLoopback,
} from '../../access/loopback.ts';
import type { Element } from '../../handlespace/element.ts';
import { isInService, isUnfit } from '../../handlespace/pool.ts';
import type { Pool } from '../../handlespace/pool.ts';
import { policyFailureCause } from '../../policies/failure-cause.ts';
import { elementBytes } from '../message-size.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';
import { isSameMachine, machineAt, machineOfElement } from './machines.ts';
import { outOfServiceFor, outOfServiceText } from './out-of-service.ts';
import { answerRoomBytes, elementIdBytes, itemLimit, reportTruncation } from './whole-lists.ts';

/** How often a policy is asked again because its first choice is out of the client's reach. */
const maxSkippedTurns = 8;

/** Pools whose loopback elements the log has named. */
const reportedPools = new WeakSet<Pool>();

interface Selection {
  readonly elements: readonly Element[];
  /** Only with a selector: how many of the first elements have the preferred labels. */
  readonly preferredCount?: number;
  /** The policy chose elements that listen only on loopback of another machine than the client's. */
  readonly hasWithheld?: boolean;
}

/**
 * A selection of elements, or a negative response if the pool is unknown, has no usable one, or its policy fails.
 * A positive response always has a policy parameter, of which only the type matters; its values are those of the first element.
 * @param others elements to list as well, instead of those that the policy selects last
 */
export function resolutionResponse(
  core: RegistrarCore,
  link: AsapLink,
  request: HandleResolution,
  others: readonly Element[] = [],
): HandleResolutionResponse {
  const { handlespace } = core;
  const elements: PoolElementParameter[] = [];
  let roomBytes = answerRoomBytes(core.settings, request);
  const { poolHandle, wantsLabels = false } = request;
  const pool = handlespace.pool(poolHandle);
  const failures = pool?.policyFailures;
  const { elements: selected, preferredCount, hasWithheld } = reachableSelection(core, link, request);
  if (pool !== undefined && pool.policyFailures !== failures)
    return {
      ...negativeResponse(poolHandle, CauseCode.unspecified),
      causes: [policyFailureCause(pool.policyName)],
    };
  const isComplete = request.items === Infinity || selected.length === 0;
  const withdrawn =
    request.wantsWithdrawn === true && isComplete ? core.withdrawals.of(poolHandle) : undefined;
  roomBytes -= (withdrawn?.length ?? 0) * elementIdBytes;
  for (const element of others.length === 0 ? selected : joined(selected, others)) {
    const description = wantsLabels ? element.description : undefined;
    const whole = handlespace.toUserView(element);
    const view = isLoopbackElsewhere(core, link, element) ? elementWithoutLoopback(whole) : whole;
    if (view === undefined) continue;
    const parameter = description === undefined ? view : { ...view, description };
    roomBytes -= elementBytes(parameter) + descriptionSizeBytes(description);
    if (roomBytes < 0) break;
    elements.push(parameter);
  }
  const policy = elements[0]?.policy;
  const needsStates = policy === undefined || request.subscribe;
  const outOfService = pool !== undefined && needsStates ? outOfServiceFor(pool, request) : [];
  const type = 'handle-resolution-response';
  let response: HandleResolutionResponse;
  if (policy === undefined) {
    const reason = hasWithheld ? onlyLoopbackText : outOfServiceText(outOfService, request);
    response = negativeResponse(poolHandle, CauseCode.unknownPoolHandle, reason || notReadyText(core));
    // The count tells clients that the pool exists, which one with only unfit elements does not for them.
    if (preferredCount !== undefined && pool?.size !== 0) response = { ...response, preferredCount: 0 };
  } else if (preferredCount === undefined)
    response = { type, subscribed: false, poolHandle, policy, elements, causes: [] };
  else response = { type, subscribed: false, poolHandle, policy, elements, causes: [], preferredCount };
  if (pool !== undefined && policy !== undefined && request.wantsWholePool === true) {
    const isTruncated = roomBytes < 0 || exceedsItems(core, link, request, pool, selected.length);
    if (isTruncated) reportTruncation(core, link, pool, elements.length);
    response = { ...response, extent: isTruncated ? 'truncated' : 'whole' };
  }
  if (withdrawn !== undefined) response = { ...response, withdrawn };
  return request.subscribe && outOfService.length > 0 ? { ...response, outOfService } : response;
}

/** A registrar that is cut off from its peers by a refusal cannot tell whether a pool exists. */
function notReadyText({ enrp }: RegistrarCore): string | undefined {
  const refusal = enrp.refusalByPeers;
  return (
    refusal &&
    `the pool may exist at other registrars, but this one is not ready, because it cannot join its peers: ${refusal}`
  );
}

function itemsFor({ settings }: RegistrarCore, request: HandleResolution): number {
  return Math.min(request.items ?? settings.defaultResolutionItems, itemLimit(settings, request));
}

/** Whether the selection is full, and the pool has more elements that the client could use. */
function exceedsItems(
  core: RegistrarCore,
  link: AsapLink,
  request: HandleResolution,
  pool: Pool,
  selectedCount: number,
): boolean {
  if (selectedCount < itemsFor(core, request)) return false;
  const required = request.selector?.required ?? {};
  let usableCount = 0;
  for (const element of pool.elements()) {
    const isWanted = isInService(element) && hasLabels(element.description?.labels, required);
    if (isWanted && !isOutOfReach(core, link, element)) usableCount++;
    if (usableCount > selectedCount) return true;
  }
  return false;
}

/** What the pool's policy selects among the elements that the client can reach. */
function reachableSelection(core: RegistrarCore, link: AsapLink, request: HandleResolution): Selection {
  const { handlespace } = core;
  const { poolHandle, selector } = request;
  const items = itemsFor(core, request);
  const select = (count: number): Selection =>
    (selector && handlespace.selectLabelled(poolHandle, count, selector)) ?? {
      elements: handlespace.select(poolHandle, count),
    };
  const isWithheld = (element: Element | undefined): boolean =>
    element !== undefined && isOutOfReach(core, link, element);
  let selection = select(items);
  const example = selection.elements.find(isWithheld);
  if (example === undefined) return selection;
  report(core, link, example);
  const withheld = new Set(
    [...example.pool.elements()].filter((element) => !isUnfit(element) && isWithheld(element)),
  );
  // Only to filter would give the turns of withheld elements to their neighbours in a round robin.
  const turns = withheld.size === example.pool.size ? 0 : Math.min(withheld.size, maxSkippedTurns);
  for (let turn = 0; turn < turns && isWithheld(selection.elements[0]); turn++)
    selection = select(items + withheld.size);
  const reachable = (count: number): Element[] =>
    selection.elements
      .slice(0, count)
      .filter((element) => !withheld.has(element))
      .slice(0, items);
  const { preferredCount } = selection;
  return {
    elements: reachable(Infinity),
    ...(preferredCount !== undefined && { preferredCount: reachable(preferredCount).length }),
    hasWithheld: true,
  };
}

/** Whether the element listens only on loopback of another machine than the client's. */
function isOutOfReach(core: RegistrarCore, link: AsapLink, element: Element): boolean {
  return isLoopbackElsewhere(core, link, element) && withoutLoopback(element.userTransport) === undefined;
}

/** Whether the element has a loopback address, and runs on another machine than the client. */
function isLoopbackElsewhere(core: RegistrarCore, link: AsapLink, element: Element): boolean {
  return (
    hasLoopback(element.userTransport) &&
    !isSameMachine(machineAt(core, link.channel), machineOfElement(core, element))
  );
}

function report({ host }: RegistrarCore, link: AsapLink, { pool, userTransport }: Element): void {
  if (reportedPools.has(pool)) return;
  reportedPools.add(pool);
  host.log('warn', 'server withheld from another machine', {
    text: "the server listens only on loopback; bind it to a network address, and give it a registrar's network address",
    pool: poolHandleText(pool.handle),
    server: userTransport,
    client: link.channel.remote,
  });
}

/** The selection with the others in it, without making it longer. */
function joined(selected: readonly Element[], others: readonly Element[]): readonly Element[] {
  const first = selected.slice(0, selected.length - others.length);
  return [...new Set([...first, ...others, ...selected])].slice(0, selected.length);
}

export function negativeResponse(
  poolHandle: PoolHandle,
  causeCode: number,
  reason = '',
): HandleResolutionResponse {
  const causes = [{ code: causeCode, data: textBytes(reason) }];
  return { type: 'handle-resolution-response', subscribed: false, poolHandle, elements: [], causes };
}
