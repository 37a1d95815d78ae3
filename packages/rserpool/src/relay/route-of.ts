// Assembles the route of a `handler`: a server, its client and a relay, all in this process.
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { consoleLog, guardedLog, isEmptyGuard, rejectRemovedVariable } from '@rserpool/pool/internal';
import type { Given } from '@rserpool/pool/internal';
import { NodeHost } from '@rserpool/transport';
import { backgroundContext } from '../calls/background-context.ts';
import { Handlers } from '../calls/server/handlers.ts';
import { schedulerOf } from '../calls/server/scheduler-of.ts';
import { StateKeys, digest } from '../calls/server/state-keys.ts';
import { journalCiphers } from '../calls/server/steps/journal-ciphers.ts';
import { Callers } from './callers.ts';
import type { HandlerOptions } from './handler-options.ts';
import { localClient } from './local-pool.ts';
import { readOrigin } from './origins.ts';
import { webRoute } from './web-route.ts';
import type { KeyScope } from './web-route.ts';

export function routeOf(
  handlers: object,
  options: Given<HandlerOptions<object, unknown>>,
  keyScope: KeyScope,
): (request: Request) => Promise<Response> {
  const { pool: name, origins = [] } = options;
  const log = guardedLog(options.log ?? consoleLog);
  const host = backgroundContext(options).run(() => new NodeHost(log));
  const service = new Handlers(name, handlers, options, log);
  rejectRemovedVariable(options);
  rejectEmptyKeyVariable(options);
  const keys = new StateKeys(name, options);
  const ciphers = journalCiphers(name, () => keys.keys.map(({ bytes }) => bytes));
  const client = localClient(name, {
    host,
    service,
    digest,
    ciphers,
    scheduler: schedulerOf(host, options),
    sealing: service.newState && keys,
  });
  return webRoute({
    pool: { name, host, client, logger: 'server', onSaved: () => undefined },
    callers: callersOf(options, service, log),
    origins: origins.map(readOrigin),
    hasOwners: service.hasOwners,
    keyScope,
    missingKeyAdvice: keys.isKeyless ? keys.advice : undefined,
    memoryBudget: options.memoryBudget,
  });
}

/** The usual error for an empty variable advises removing it, but a handler cannot work without a key. */
function rejectEmptyKeyVariable({ key, environment }: HandlerOptions<object, unknown>): void {
  const readsVariable = key === undefined && environment !== false;
  if (readsVariable && isEmptyGuard('key', process.env['RSERPOOL_KEY']))
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      "RSERPOOL_KEY: expected a value, but it is empty. Make a key with 'openssl rand -hex 32', and give all instances the same one.",
    );
}

function callersOf(options: HandlerOptions<object, unknown>, service: Handlers, log: Log): Callers {
  const { pool, forwardHeaders = ['authorization', 'cookie'], callerHeaders } = options;
  if (service.hasOwners && (callerHeaders?.length ?? 0) > 0) {
    const text =
      "'callerHeaders' has no effect with 'owner', not even for visitors without an owner. Remove it, and let visitors use sessions or random keys.";
    log('warn', 'option ignored', { text, pool });
  }
  // A session already scopes its keys, so by default no header is part of them.
  const byDefault = service.newState === undefined ? undefined : [];
  return new Callers(
    { forwardHeaders, callerHeaders: callerHeaders ?? byDefault },
    {
      forwardHeaders: 'forwardHeaders',
      callerHeaders: 'callerHeaders',
      example: "callerHeaders: ['cookie:sid']",
    },
  );
}
