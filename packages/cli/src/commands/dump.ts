import { answerTimeoutMs } from '@rserpool/operations';
import { ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { printView } from '../output/registrar-tables.ts';
import { defaultRegistrarText, openRegistrars } from '../settings/registrar-operand.ts';
import { duration, flag, withDefault } from '../settings/setting.ts';
import { associationOptions, associationSettings } from '../settings/shared-settings.ts';

/** `rserpool dump`: shows what a running registrar knows. */
export const dumpCommand = defineCommand({
  name: 'dump',
  summary: 'show the pools, servers and peers that a registrar knows',
  arguments: [{ name: '[address]', description: `ENRP address of the registrar (${defaultRegistrarText})` }],
  settings: {
    timeout: withDefault(
      duration('<time>', 'how long to wait for each answer', { minMs: 1 }),
      answerTimeoutMs,
    ),
    json: flag('print one JSON object'),
    ...associationSettings,
  },
  logLevel: 'warn',
  examples: [
    ['dump', 'ask a registrar of RSERPOOL_REGISTRAR, or the one on this machine'],
    ['dump tcp://10.1.1.1', 'ask over TCP'],
    ['dump 10.1.1.1 --credential keys/operator', 'ask a secured registrar'],
    ["dump 10.1.1.1:9901 --json | jq '.pools[].elements | length'", 'count the servers of each pool'],
    [`dump --json | jq '.servers[] | select(.state != "serving")'`, 'list the servers that get no work'],
  ],
  notes: [
    'This works with every registrar, because it asks over ENRP as a starting registrar does.',
    "RSPLIB's registrars take it for a registrar for 10 seconds. If a registrar dies in that time, they do not take over from it.",
    'A registrar with --http serves the same JSON at /state.',
  ],
  async run({ output, log, interruption: { signal } }, settings, [address]) {
    const options = { log, signal, ...associationOptions(settings, 'connects') };
    const registrar = await openRegistrars(address, options, settings.timeout);
    try {
      const view = await registrar.read({ mayBecomePeer: true });
      if (settings.json) output.json({ address: registrar.address, ...view });
      else printView(view, output);
    } finally {
      await registrar.close();
    }
    return ExitCode.ok;
  },
});
