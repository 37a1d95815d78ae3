import {
  answerTimeoutMs,
  orderTimeoutsMs,
  type ServerEntry,
  serverText,
  steerServers,
} from '@rserpool/operations';
import { parseLabels } from '@rserpool/pool';
import { printable } from '@rserpool/wire';
import { CommandError, ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { defaultRegistrarText, openRegistrars } from '../settings/registrar-operand.ts';
import { duration, flag, text, texts } from '../settings/setting.ts';
import { associationOptions, associationSettings } from '../settings/shared-settings.ts';

/** `rserpool drain`: takes servers out of service, and puts them back. */
export const drainCommand = defineCommand({
  name: 'drain',
  summary: 'take servers out of service from anywhere, or put them back',
  arguments: [{ name: '[address]', description: `ENRP address of any registrar (${defaultRegistrarText})` }],
  settings: {
    server: text('<id|host>', 'the server with this identifier, or those on this host'),
    // On a server's machine RSERPOOL_LABEL and RSERPOOL_POOL describe that server, and must not choose others.
    label: { ...texts('<name=value>', 'the servers with this label'), ignoresEnvironment: true },
    pool: { ...text('<name>', 'only servers of this pool'), ignoresEnvironment: true },
    resume: flag('put them back into service'),
    force: flag('drain even the last server of a pool'),
    timeout: duration('<time>', 'how long to wait until their calls, sessions and connections have ended', {
      minMs: 1,
      defaultText: `${orderTimeoutsMs.drain / 1_000}s; ${orderTimeoutsMs.resume / 1_000}s with --resume`,
    }),
    json: flag('print one JSON object for each server'),
    ...associationSettings,
  },
  logLevel: 'warn',
  examples: [
    ['drain 10.1.1.1 --server web-3 --credential keys/operator', 'move all sessions away from a machine'],
    ['drain --pool orders --label version=1.4', 'take a bad release out of service'],
    ['drain --server 0x891fe0c7 --resume', 'put one server back'],
  ],
  notes: [
    "It needs the role 'operate'. Servers without an access file obey only if they were started with --allow-drain.",
    'A drained server keeps running and stays in `rserpool dump`. When it is restarted, it is in service again, unless it has --start-drained.',
    'It prints a line for each server that the registrar lists. A silent server is listed for some seconds, or for a further minute if it is drained.',
    'Each server gives its calls the time of its own drainTimeoutMs. The drain goes on after --timeout.',
  ],
  async run({ output, log, interruption: { signal } }, values, [address]) {
    const { server, label, pool } = values;
    if ((server ?? pool ?? label[0]) === undefined)
      throw new CommandError(ExitCode.usage, 'expected --server, --label or --pool');
    const labels = parseLabels(label, '--label');
    const action = values.resume ? 'resume' : 'drain';
    const options = { log, signal, ...associationOptions(values, 'connects') };
    const registrar = await openRegistrars(address, options, answerTimeoutMs);
    try {
      const order = {
        action,
        pool,
        server,
        labels,
        mayEmptyPools: values.force,
        timeoutMs: values.timeout ?? orderTimeoutsMs[action],
      } as const;
      for await (const done of steerServers(registrar, order)) {
        if (values.json) output.json(done);
        else output.line(`${serverText(done)} ${values.resume ? resumedText(done) : drainedText(done)}`);
      }
    } finally {
      await registrar.close();
    }
    return ExitCode.ok;
  },
});

function resumedText({ state, reason }: ServerEntry): string {
  return state === 'serving' ? 'is in service' : `is resumed, but ${state}: ${printable(reason)}`;
}

function drainedText({ description }: ServerEntry): string {
  if (description?.state !== 'drained') return 'has left';
  return description.unfit === undefined ? 'is drained' : `is drained, and ${description.unfit}`;
}
