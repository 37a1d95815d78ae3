import { Network, silent } from '@rserpool/pool';
import type { Log, NetworkOptions } from '@rserpool/pool';
import { ProblemLog } from '../problem-log.ts';
import type { CallTable } from '../sessions/call-table.ts';
import { PartnerLink } from './partner-link.ts';
import { Partnership } from './partnership.ts';
import type { PartnershipOptions } from './partnership.ts';
import type { PartnershipEvents } from './partnership-events.ts';
import { timesFor } from './takeover-times.ts';

/** A problem is logged when two checks in a row find it, since a partner that starts looks split for a moment. */
const reportIntervalMs = 1_000;

/** How the two dispatchers find and trust each other. */
export interface PartnerOptions extends PartnershipOptions {
  /** Where this dispatcher listens for the other one, such as `tls://10.0.0.2:7000`. */
  readonly listen: string;
  /** Where the other one listens. */
  readonly address: string;
  /** With keys, so that nobody else can tell it about calls. Without TLS, `listen` must be a loopback address. */
  readonly network?: Pick<NetworkOptions, 'transport' | 'tls' | 'log'>;
}

/**
 * Runs a partnership over the network.
 * @param onMade gets it before its first event
 * @returns closes the connections
 */
export async function joinPartner(
  options: PartnerOptions,
  calls: CallTable,
  events: Omit<PartnershipEvents, 'send'>,
  onMade: (partnership: Partnership) => void,
): Promise<() => void> {
  const log = options.network?.log;
  const { cutOffMs } = timesFor(options.takeoverMs);
  const network = await Network.open({
    // After a fault of the network, dispatchers have to find each other before either thinks that it is alone.
    timing: { connectTimeoutMs: cutOffMs, heartbeatIntervalMs: 100, heartbeatTimeoutMs: cutOffMs },
    ...options.network,
    ...(log && { log: withoutRepeats(log) }),
  });
  const local = await network.resolve(options.listen, 'partner.listen', 'any port');
  const remote = await network.resolve(options.address, 'partner.address', 'any port');
  const partnership = new Partnership(network.host, options, calls, {
    ...events,
    send: (message) => link.send(message),
  });
  const link = new PartnerLink(network.host, network.transport, remote, partnership);
  onMade(partnership);
  const endpoint = await network.listen(local, link.accept).catch((error: unknown) => {
    link.close();
    throw error;
  });
  const problems = new ProblemLog(log ?? silent, 'reach the other dispatcher');
  let lastState: string | undefined;
  const timer = setInterval(() => {
    const state = partnership.partner.state === 'absent' ? splitText(partnership) : undefined;
    if (state === undefined) problems.onSuccess();
    else if (state === lastState) problems.onFailure(`${options.address}: ${link.failure}.${state}`);
    lastState = state;
  }, reportIntervalMs);
  return () => {
    clearInterval(timer);
    link.close();
    endpoint.close();
  };
}

/** What is known of an absent partner. */
function splitText({ isSplit, role, addressState }: Partnership): string {
  if (addressState === 'displaced')
    return ' The pair may be split: the servers do not reach this dispatcher at the virtual IP, so it ends no calls.';
  if (!isSplit) return '';
  return role === 'active'
    ? ' The pair is split: the other dispatcher runs, but gets no copy of the calls.'
    : ' The pair is split: the other dispatcher still serves at the virtual IP, so this one waits.';
}

/** A partner that is away is tried ten times a second, with the same result. Its own attempts can fail in between. */
function withoutRepeats(log: Log): Log {
  let recent: readonly string[] = [];
  return (level, event, fields) => {
    const line = JSON.stringify([event, fields?.['text']]);
    const isRepeat = recent.includes(line);
    log(isRepeat ? 'debug' : level, event, fields);
    if (level !== 'debug' && !isRepeat) recent = [...recent.slice(-2), line];
  };
}
