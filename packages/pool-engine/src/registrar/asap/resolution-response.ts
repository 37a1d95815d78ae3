import type {
  HandleResolution,
  HandleResolutionResponse,
  PoolElementParameter,
  PoolHandle,
} from '@rserpool/wire';
import { CauseCode, hasLabels, poolHandleText, textBytes } from '@rserpool/wire';
import {
  elementWithoutLoopback,
  hasLoopback,
  onlyLoopbackText,
  withoutLoopback,
} from '../../access/loopback.ts';
import type { Element } from '../../handlespace/element.ts';
import { isInService, isSlow, isUnfit } from '../../handlespace/pool.ts';
import type { Pool } from '../../handlespace/pool.ts';
import { policyFailureCause } from '../../policies/failure-cause.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';
import { isSameMachine, machineAt, machineOfElement } from './machines.ts';
import { outOfServiceFor, outOfServiceText } from './out-of-service.ts';
import { answerRoomBytes, itemLimit, lastPartBytes, listedBytes, reportTruncation } from './whole-lists.ts';

/** How often a policy is asked again because its first choice is out of the client's reach. */
const maxSkippedTurns = 8;

/** Room for the slow elements that an answer names beside its list: over 100 with one address each. */
const slowElementsBytes = 12_000;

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
  const { poolHandle } = request;
  const pool = handlespace.pool(poolHandle);
  const failures = pool?.policyFailures;
  const { elements: selected, preferredCount, hasWithheld } = selectionFor(core, link, request);
  const isComplete = request.items === Infinity || selected.length === 0;
  const namesOmitted = request.wantsWithdrawn === true && isComplete;
  const slow = namesOmitted ? slowBeside(core, link, request, selected) : undefined;
  if (pool !== undefined && pool.policyFailures !== failures)
    return {
      ...negativeResponse(poolHandle, CauseCode.unspecified),
      causes: [policyFailureCause(pool.policyName)],
    };
  const withdrawn = namesOmitted ? core.withdrawals.of(poolHandle) : undefined;
  roomBytes -= lastPartBytes(withdrawn, slow);
  for (const element of others.length === 0 ? selected : joined(selected, others)) {
    const parameter = parameterFor(core, link, request, element);
    if (parameter === undefined) continue;
    roomBytes -= listedBytes(parameter);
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
    const isTruncated = roomBytes < 0 || exceedsItems(core, link, request, pool, selected);
    if (isTruncated) reportTruncation(core, link, pool, elements.length);
    response = { ...response, extent: isTruncated ? 'truncated' : 'whole' };
  }
  if (withdrawn !== undefined) response = { ...response, withdrawn };
  if (slow !== undefined) response = { ...response, slow };
  return request.subscribe && outOfService.length > 0 ? { ...response, outOfService } : response;
}

/** An element as this client sees it; undefined if the client can reach none of its addresses. */
function parameterFor(
  core: RegistrarCore,
  link: AsapLink,
  { wantsLabels }: HandleResolution,
  element: Element,
): PoolElementParameter | undefined {
  const description = wantsLabels === true ? element.description : undefined;
  const whole = core.handlespace.toUserView(element);
  const view = isLoopbackElsewhere(core, link, element) ? elementWithoutLoopback(whole) : whole;
  return view === undefined || description === undefined ? view : { ...view, description };
}

/** The slow elements that a selection of serving ones has passed over, for a client that fails with those. */
function slowBeside(
  core: RegistrarCore,
  link: AsapLink,
  request: HandleResolution,
  selected: readonly Element[],
): readonly PoolElementParameter[] | undefined {
  if (selected[0] === undefined || isSlow(selected[0])) return undefined;
  const slow = core.handlespace.selectSlow(request.poolHandle, itemsFor(core, request), request.selector);
  if (slow === undefined) return undefined;
  const parameters: PoolElementParameter[] = [];
  let usedBytes = 0;
  for (const element of slow.elements) {
    const parameter = parameterFor(core, link, request, element);
    if (parameter === undefined) continue;
    usedBytes += listedBytes(parameter);
    if (usedBytes > slowElementsBytes) break;
    parameters.push(parameter);
  }
  return parameters.length === 0 ? undefined : parameters;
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
  selected: readonly Element[],
): boolean {
  if (selected.length < itemsFor(core, request)) return false;
  const listsSlow = selected.some(isSlow);
  const required = request.selector?.required ?? {};
  let usableCount = 0;
  for (const element of pool.elements()) {
    const isWanted =
      isInService(element) &&
      isSlow(element) === listsSlow &&
      hasLabels(element.description?.labels, required);
    if (isWanted && !isOutOfReach(core, link, element)) usableCount++;
    if (usableCount > selected.length) return true;
  }
  return false;
}

/** Serving elements, or else slow ones. So even a client that knows nothing of slow elements uses them only as a last resort. */
function selectionFor(core: RegistrarCore, link: AsapLink, request: HandleResolution): Selection {
  const { handlespace } = core;
  const { poolHandle, selector } = request;
  const items = itemsFor(core, request);
  const serving = reachableSelection(
    core,
    link,
    items,
    (count) =>
      (selector && handlespace.selectLabelled(poolHandle, count, selector)) ?? {
        elements: handlespace.select(poolHandle, count),
      },
  );
  if (serving.elements.length > 0) return serving;
  const slow = reachableSelection(core, link, items, (count) => {
    const selection = handlespace.selectSlow(poolHandle, count, selector);
    return (selector && selection) ?? { elements: selection?.elements ?? [] };
  });
  return slow.elements.length > 0 || slow.hasWithheld === true ? slow : serving;
}

/** What the pool's policy selects among the elements that the client can reach. */
function reachableSelection(
  core: RegistrarCore,
  link: AsapLink,
  items: number,
  select: (count: number) => Selection,
): Selection {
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
