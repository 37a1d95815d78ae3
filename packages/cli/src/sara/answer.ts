import { PoolElement } from '@rserpool/pool';
import { hostAndPortText, parseHostAndPort } from '@rserpool/pool/internal';
import { AnsweringServer } from '@rserpool/sara';
import { ExitCode } from '../exit-code.ts';
import { shutDownWithin } from '../interruption.ts';
import { defineCommand } from '../program/define-command.ts';
import { flag, parsed, text, withDefault } from '../settings/setting.ts';
import { elementOptions, elementSettings, serviceSettings } from '../settings/shared-settings.ts';

/** Calls with which it says that it is full. */
const fullCalls = 1_000;

/** `rserpool sara answer`: for trying a dispatcher without a real SIP server. */
export const answerCommand = defineCommand({
  name: 'answer',
  summary: 'run a SIP server for tests: it answers every call, and sends back what the caller says',
  arguments: [],
  settings: {
    address: withDefault(
      parsed(
        '<host:port>',
        'where it takes calls; with a registrar on another host, name a network address (port 0: a free one)',
        (given) => parseHostAndPort(given, { host: '127.0.0.1', port: 0 }),
        hostAndPortText,
      ),
      { host: '127.0.0.1', port: 0 },
    ),
    pool: withDefault(text('<pool>', 'pool to join'), 'SipServers'),
    name: withDefault(text('<name>', 'tag of its calls, which callers see'), 'server'),
    json: flag('print one JSON object when ready'),
    ...elementSettings,
    ...serviceSettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [['sara answer', 'join the pool SipServers through the registrar on this machine']],
  async run({ output, log, interruption }, values) {
    if (values.untilStdinEnds) interruption.followStandardInput();
    const policyOf = (calls: number) =>
      ({
        name: 'least-used-degradation',
        load: Math.min(1, calls / fullCalls),
        degradation: 1 / fullCalls,
      }) as const;
    let onCalls: (count: number) => void = () => undefined;
    const server = await AnsweringServer.start(values.address, values.name, (count) => onCalls(count));
    const address = hostAndPortText(server.address);
    const element = await PoolElement.register({
      ...{ pool: values.pool, service: `udp:${address}`, policy: policyOf(0), log },
      ...{ signal: interruption.signal, timeoutMs: Infinity, ...elementOptions(values) },
    });
    onCalls = (count) => element.updatePolicy(policyOf(count));
    if (values.json) output.json({ event: 'ready', elementId: element.id, address });
    else output.line(`answers calls at ${address}`);
    await interruption.wait();
    const { leaveLimit } = values;
    await shutDownWithin(leaveLimit, log, [async () => element.deregister(leaveLimit)]);
    server.close();
    return ExitCode.ok;
  },
});
