import { PoolUser } from '@rserpool/pool';
import { hostAndPortText } from '@rserpool/pool/internal';
import { ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { duration, flag, withDefault } from '../settings/setting.ts';
import { clientOptions, clientSettings } from '../settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from '../settings/policy-settings.ts';

/** `rserpool resolve`: for clients that know nothing of RSerPool. */
export const resolveCommand = defineCommand({
  name: 'resolve',
  summary: 'print the address of a server of a pool, as its policy chooses it',
  arguments: [{ name: '<pool>', description: 'pool to look up' }],
  settings: {
    all: flag('print all servers, in the order in which to try them; warns if the registrar cuts the list'),
    timeout: withDefault(duration('<time>', 'how long to wait for a registrar', { minMs: 1 }), 5_000),
    json: flag('print one JSON object for each server, with its protocol'),
    ...clientSettings,
    ...clientPolicySettings,
  },
  logLevel: 'warn',
  examples: [
    ['resolve Web', 'print host:port, such as 10.0.0.7:8080'],
    ['curl "http://$(rserpool resolve Web)/"', 'send a request to a server of the pool'],
  ],
  notes: ['Servers join a pool with rserpool serve, rserpool register or the library.'],
  async run({ output, log, interruption }, values, [pool = '']) {
    const policies = await loadPolicies(values);
    const items = values.all ? Infinity : undefined;
    const user = new PoolUser({ log, policies, items, ...clientOptions(values, 'connects') });
    try {
      const found = await user.resolve(pool, { timeoutMs: values.timeout, signal: interruption.signal });
      for (const { elementId, userTransport } of values.all ? found : found.slice(0, 1)) {
        if (userTransport.protocol === 'opaque') continue; // only its application can read it
        const { protocol, addresses, port } = userTransport;
        if (values.json) output.json({ elementId, protocol, addresses, port });
        else output.line(hostAndPortText({ host: addresses[0] ?? '', port }));
      }
    } finally {
      await user.close();
    }
    return ExitCode.ok;
  },
});
