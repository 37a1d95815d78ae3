import { reportUserStatus } from '@rserpool/operations';
import { PoolUser } from '@rserpool/pool';
import { withSctpByDefault } from '@rserpool/pool/internal';
import { PingPongClient, pingPongPool, type PingRun } from '@rserpool/services';
import { idText, pingPongPpid } from '@rserpool/wire';
import { ExitCode, exitCodeOf } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { type CommandContext, defineCommand } from '../program/define-command.ts';
import { deadlineSetting, patience } from '../settings/deadline-setting.ts';
import { byteCount, duration, flag, integer, text, timerDuration, withDefault } from '../settings/setting.ts';
import {
  clientOptions,
  clientSettings,
  given,
  statusReportSettings,
  untilStdinEnds,
} from '../settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from '../settings/policy-settings.ts';

/** `rserpool ping`: a ping-pong client. */
export const pingCommand = defineCommand({
  name: 'ping',
  summary: 'send pings to a pool, and report replies, losses and failovers',
  arguments: [],
  settings: {
    ...clientSettings,
    ...clientPolicySettings,
    ...statusReportSettings,
    pool: withDefault(text('<handle>', 'pool handle'), pingPongPool),
    count: integer('<n>', 'number of pings (default: until Ctrl-C)', { min: 1 }),
    interval: withDefault(timerDuration('<time>', 'time between two pings', { minMs: 1 }), 500),
    size: withDefault(byteCount('payload of each ping', { min: 0, max: 60_000 }), 0),
    silence: withDefault(
      duration('<time>', 'switch to another server after this long without a reply', { minMs: 1 }),
      2000,
    ),
    deadline: deadlineSetting,
    wait: withDefault(
      timerDuration('<time>', 'how long to wait for outstanding replies', { minMs: 0 }),
      10_000,
    ),
    json: flag('print JSON: one object for each reply and failover, and a summary'),
    untilStdinEnds,
  },
  logLevel: 'warn',
  examples: [
    [
      'ping --count 10',
      'send ten pings through the registrar on this machine; the exit code is 0 if none was lost',
    ],
    ['ping --registrar 10.1.1.1 --registrar 10.1.1.2 --interval 100ms', 'use two registrars, until Ctrl-C'],
    ['ping --registrar tcp://10.1.1.1', 'use TCP, for example through a firewall'],
    ['ping --tls-ca pool-ca.pem', 'use TLS, and trust certificates of this authority'],
    ['ping --count 100 --json', 'print every reply as JSON, and the summary last'],
  ],
  async run(context, settings) {
    const { log, interruption } = context;
    const policies = await loadPolicies(settings);
    const user = new PoolUser({ log, policies, ...withSctpByDefault(clientOptions(settings, 'connects')) });
    const reporter = reportUserStatus(user, pingPongPpid, settings, log);
    const client = new PingPongClient({
      user,
      pool: settings.pool,
      intervalMs: settings.interval,
      silenceTimeoutMs: settings.silence,
      lastAnswerTimeoutMs: settings.wait,
      dataBytes: settings.size,
      session: patience(settings),
      ...given({ count: settings.count }),
    });
    report(client, context, settings.json);
    if (settings.untilStdinEnds) interruption.followStandardInput();
    const end = AbortSignal.any([interruption.signal, context.output.closed]);
    end.addEventListener('abort', () => client.stop(), { once: true });
    try {
      const run = await client.run();
      printSummary(run, settings.json, context.output);
      if (run.error !== undefined) log('error', run.error.message);
      return exitCode(run);
    } finally {
      await reporter?.stop();
      await user.close();
    }
  },
});

function report(client: PingPongClient, { output }: CommandContext, json: boolean): void {
  if (json) {
    client.on('open', (elementId) => output.json({ event: 'open', elementId }));
    client.on('answer', (answer) => output.json({ event: 'answer', ...answer }));
    client.on('disconnect', (elementId, reason) => output.json({ event: 'disconnect', elementId, reason }));
    client.on('failover', (failover) => output.json({ event: 'failover', ...failover }));
    return;
  }
  client.on('open', (elementId) => output.line(`connected to element ${idText(elementId)}`));
  client.on('answer', ({ messageNumber, replyNumber, elementId, roundTripTimeMs, sendings }) => {
    const again = sendings > 1 ? ` (sent ${sendings} times)` : '';
    output.line(
      `ping ${messageNumber}: reply ${replyNumber} of ${idText(elementId)} after ${roundTripTimeMs.toFixed(1)} ms${again}`,
    );
  });
  client.on('disconnect', (elementId, reason) => output.line(`element ${idText(elementId)} left: ${reason}`));
  client.on('failover', ({ toElementId, durationMs }) => {
    output.line(`failover to element ${idText(toElementId)} after ${durationMs.toFixed(0)} ms`);
  });
}

function printPaths(paths: PingRun['paths'], output: Output): void {
  output.line('');
  output.table(
    ['from', 'to', 'state', 'RTT ms', 'bytes sent', 'bytes received'],
    paths.map((path) => [
      path.localAddress,
      path.remoteAddress,
      path.isBackup ? `${path.state}, backup` : path.state,
      path.roundTripTimeMs?.toFixed(1) ?? '-',
      String(path.sentBytes),
      String(path.receivedBytes),
    ]),
  );
}

function printSummary({ error, ...summary }: PingRun, json: boolean, output: Output): void {
  if (json) {
    output.json({ event: 'summary', ...summary, error: error?.code });
    return;
  }
  const { failovers, roundTripTimeMs: times } = summary;
  output.line('');
  output.table(
    ['sent', 'answered', 'lost', 'sent again', 'duplicated', 'reply gaps', 'reply repeats', 'failovers'],
    [
      [
        summary.sent,
        summary.answered,
        summary.lost,
        summary.resent,
        summary.duplicated,
        summary.replyNumberGaps,
        summary.replyNumberRepeats,
        failovers.length,
      ].map(String),
    ],
  );
  if (summary.paths.length > 1) printPaths(summary.paths, output);
  if (times !== undefined) {
    const texts = [times.min, times.mean, times.max].map((time) => time.toFixed(1));
    output.line(`round trip min/mean/max: ${texts.join('/')} ms`);
  }
}

/** Unanswered pings are a failure even if the user ended the run. */
function exitCode(run: PingRun): ExitCode {
  if (run.error !== undefined) return exitCodeOf(run.error);
  return run.lost === 0 ? ExitCode.ok : ExitCode.failure;
}
