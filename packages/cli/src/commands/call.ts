import { callByName, clientOf, itemsOf, sessionOf } from '@rserpool/rpc/internal';
import { CallError } from '@rserpool/rpc';
import { CommandError, ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { timerDuration, withDefault } from '../settings/setting.ts';
import { clientOptions, clientSettings } from '../settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from '../settings/policy-settings.ts';

/** `rserpool call`: for pools whose servers use `serve` of the library. */
export const callCommand = defineCommand({
  name: 'call',
  summary: 'call a method of a pool (RPC), and print its result as JSON',
  arguments: [
    { name: '<pool>', description: 'pool to call' },
    { name: '<method>', description: 'name of the method' },
    { name: '[input]', description: 'what the method gets, as JSON' },
  ],
  settings: {
    timeout: withDefault(
      timerDuration('<time>', 'how long to wait for the result, or for the first item of a stream', {
        minMs: 1,
      }),
      10_000,
    ),
    ...clientSettings,
    ...clientPolicySettings,
  },
  logLevel: 'warn',
  examples: [
    [
      `call orders add '{"apples":2}'`,
      'call a method; if the pool keeps a state, it is that of a new session',
    ],
    [`call logs tail '{"file":"syslog"}' | head`, 'print each item of a stream as a line'],
  ],
  notes: [
    'A failed call exits with 1, also if no registrar answers, the pool is unknown, or',
    'no server can be reached. The call keeps trying until --timeout, and says why.',
  ],
  async run({ output, log, interruption }, values, [pool = '', method = '', input]) {
    const policies = await loadPolicies(values);
    // The library's timeouts do not fit: one that is long enough for a stream would not limit the wait for its first item.
    const client = clientOf(pool, {
      log,
      policies,
      timeoutMs: Infinity,
      ...clientOptions(values, 'connects'),
    });
    const target = sessionOf(client);
    const timeout = new AbortController();
    const timer = setTimeout(() => {
      const obstacle = client.obstacleOf({ obstacle: target.session.obstacle });
      timeout.abort(new Error(`no answer after ${values.timeout} ms: ${obstacle}`));
    }, values.timeout);
    const signal = AbortSignal.any([interruption.signal, output.closed, timeout.signal]);
    try {
      const result = await callByName(target, method, inputOf(input), { signal });
      for await (const item of itemsOf(result)) {
        clearTimeout(timer);
        output.json(item);
      }
    } catch (thrown) {
      if (output.closed.aborted) return ExitCode.ok;
      if (!(thrown instanceof CallError) || interruption.signal.aborted) throw thrown;
      const { message } = timeout.signal.aborted ? (timeout.signal.reason as Error) : thrown;
      throw new CommandError(ExitCode.failure, `${pool}.${method}: ${message}`, { cause: thrown });
    } finally {
      clearTimeout(timer);
      await client.close();
    }
    return ExitCode.ok;
  },
});

/** @throws CommandError usage */
function inputOf(text: string | undefined): unknown {
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new CommandError(ExitCode.usage, `input: expected JSON, such as '{"apples":2}', got '${text}'`, {
      cause,
    });
  }
}
