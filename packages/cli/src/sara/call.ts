import { setTimeout as sleep } from 'node:timers/promises';
import { hostAndPortText, parseHostAndPort } from '@rserpool/pool/internal';
import { Phone, sourceAddressFor } from '@rserpool/sara';
import { ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { flag, integer, parsed, withDefault } from '../settings/setting.ts';
import { untilStdinEnds } from '../settings/shared-settings.ts';

/** How long people may take to hang up at the end. */
const hangUpLimitMs = 2_000;

/** `rserpool sara call`: for trying a dispatcher, or a change of the network around it, without a telephone. */
export const callCommand = defineCommand({
  name: 'call',
  summary: 'make calls through a dispatcher, talk, and measure what comes back, until you stop it',
  arguments: [],
  settings: {
    address: withDefault(
      parsed(
        '<host:port>',
        'where the dispatcher takes calls',
        (given) => parseHostAndPort(given, { host: '127.0.0.1', port: 5060 }),
        hostAndPortText,
      ),
      { host: '127.0.0.1', port: 5060 },
    ),
    calls: withDefault(integer('<n>', 'how many people talk', { min: 1, max: 1_000 }), 1),
    json: flag('print JSON: an object when all talk, and one at the end'),
    untilStdinEnds,
  },
  logLevel: 'warn',
  isService: true,
  examples: [
    [
      'sara call --address 10.2.0.100 --calls 10',
      'then stop a dispatcher, and press Ctrl+C to see who noticed it',
    ],
  ],
  notes: ['The other side has to send back what it hears, as `rserpool sara answer` does.'],
  async run({ output, log, interruption }, { address, calls, json, ...values }) {
    if (values.untilStdinEnds) interruption.followStandardInput();
    const phone = new Phone(await sourceAddressFor(address), address, log);
    for (let count = 0; count < calls; count++) await phone.dial();
    for (const call of phone.calls) call.takeMeasurements();
    if (json) output.json({ event: 'talking', calls });
    else output.line(`${calls} calls: press Ctrl+C to end them`);
    await interruption.wait();
    const records = phone.calls.map((call) => {
      const { server, dialledAgain } = call;
      return { server, dialledAgain, ...call.takeMeasurements() };
    });
    await Promise.race([Promise.all(phone.calls.map((call) => call.hangUp())), sleep(hangUpLimitMs)]);
    phone.close();
    if (json) output.json({ event: 'result', records });
    else
      output.table(
        ['call', 'server', 'dialled again', 'longest silence', 'packets lost'],
        records.map(({ server, dialledAgain, silenceMs, lostPackets }, index) => [
          ...[String(index + 1), server, String(dialledAgain)],
          ...[`${silenceMs.toFixed(0)} ms`, String(lostPackets)],
        ]),
      );
    return ExitCode.ok;
  },
});
