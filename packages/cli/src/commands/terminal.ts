import { setTimeout } from 'node:timers/promises';
import { PayloadProtocol } from '@rserpool/pool-engine';
import { reportUserStatus } from '@rserpool/operations';
import { PoolUser, type Session } from '@rserpool/pool';
import { withSctpByDefault } from '@rserpool/pool/internal';
import { decodeTextStream, splitLines } from '@rserpool/runtime/text';
import { echoPool, followCommits } from '@rserpool/services';
import { idText, printable } from '@rserpool/wire';
import { ExitCode } from '../exit-code.ts';
import { type CommandContext, defineCommand } from '../program/define-command.ts';
import { deadlineSetting, patience } from '../settings/deadline-setting.ts';
import { duration, flag, text, withDefault } from '../settings/setting.ts';
import { clientOptions, clientSettings, statusReportSettings } from '../settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from '../settings/policy-settings.ts';

/** `rserpool terminal`: sends lines from standard input to a pool, and prints the replies. */
export const terminalCommand = defineCommand({
  name: 'terminal',
  summary: 'send each line of standard input to a pool, and print the replies',
  arguments: [],
  settings: {
    ...clientSettings,
    ...clientPolicySettings,
    ...statusReportSettings,
    pool: withDefault(text('<handle>', 'pool handle'), echoPool),
    deadline: deadlineSetting,
    wait: withDefault(
      duration('<time>', 'how long to wait for outstanding replies at the end of the input', { minMs: 0 }),
      2000,
    ),
    json: flag('print one JSON object for each reply and failover'),
  },
  logLevel: 'warn',
  examples: [
    ['terminal', 'talk to a server of EchoPool, which sends every line back'],
    ['terminal --pool DaytimePool < /dev/null | head -1', 'print what another service sends'],
    ['terminal --tls-psk-file keys.txt --tls-psk-identity anna', 'use TLS with one of the keys in a file'],
    ['terminal --registrar 10.1.1.1:3863 --json < lines.txt', 'print one JSON object for each reply'],
  ],
  async run(context, settings) {
    const { log, interruption, output } = context;
    const signal = AbortSignal.any([interruption.signal, output.closed]);
    const policies = await loadPolicies(settings);
    const user = new PoolUser({ log, policies, ...withSctpByDefault(clientOptions(settings, 'connects')) });
    const reporter = reportUserStatus(user, PayloadProtocol.unspecified, settings, log);
    let session: Session | undefined;
    const open = async (commits: boolean): Promise<Session> =>
      (session = await user.openSession(settings.pool, { commits, ...patience(settings), signal }));
    const [lines, copy] = ReadableStream.from(inputLines()).tee();
    try {
      await followCommits(open, async (opened, commits) => {
        const conversation = { session: opened, sent: 0, received: 0, lastAtMs: performance.now() };
        reportFailovers(opened, context, settings.json);
        const receiving = receive(conversation, context, settings.json);
        await Promise.race([
          commits ? sendLines(conversation, copy) : sendLines(conversation, lines, copy),
          receiving,
        ]);
        await Promise.race([untilQuiet(conversation, settings.wait), receiving]);
        await opened.close();
        await receiving;
      });
      return ExitCode.ok;
    } catch (error) {
      session?.abort(); // otherwise the client's close would replace this error with its own
      if (output.closed.aborted) return ExitCode.ok; // `| head` has what it wanted
      throw error;
    } finally {
      await reporter?.stop();
      await user.close();
    }
  },
});

interface Conversation {
  readonly session: Session;
  sent: number;
  received: number;
  lastAtMs: number;
}

function reportFailovers(session: Session, { output, log }: CommandContext, json: boolean): void {
  session.on('failover', ({ from, to, reason, tookMs }) => {
    if (json)
      output.json({ event: 'failover', from: from.elementId, to: to.elementId, reason, durationMs: tookMs });
    else
      output.line(`(element ${idText(from.elementId)} ${reason}: continuing with ${idText(to.elementId)})`);
  });
  session.on('disconnect', ({ from, reason, notResent }) => {
    log('info', 'element left', { elementId: from.elementId, reason });
    for (const { data } of notResent) {
      const line = Buffer.from(data).toString('utf8');
      if (json) output.json({ event: 'not-sent-again', text: line });
      else output.line(`(not sent again, because every server fails on this line: ${printable(line)})`);
    }
  });
}

/** A server with commits rejects a session without them before it acknowledges anything, so long before this much is sent. */
const maxCopyBytes = 2 ** 24;
const lineOverheadBytes = 32;

/** @param copy keeps the lines for a session with commits */
async function sendLines(
  conversation: Conversation,
  lines: ReadableStream<string>,
  copy?: ReadableStream,
): Promise<void> {
  let copyBytes = 0;
  for await (const line of lines) {
    if (line === '') continue; // there are no empty messages
    conversation.sent++;
    conversation.lastAtMs = performance.now();
    await conversation.session.send(line);
    copyBytes += line.length + lineOverheadBytes;
    if (conversation.received === 0 && copyBytes < maxCopyBytes) continue;
    conversation.session.switchToCommits = undefined;
    copy?.cancel().catch(() => undefined); // an error of the input ends this loop too
  }
}

async function* inputLines(): AsyncGenerator<string, void> {
  let unfinished = '';
  for await (const part of decodeTextStream(process.stdin, 'standard input')) {
    const lines = splitLines(unfinished + part);
    unfinished = lines.pop() ?? '';
    yield* lines;
  }
  yield unfinished;
}

async function receive(conversation: Conversation, { output }: CommandContext, json: boolean): Promise<void> {
  const { session } = conversation;
  let elementId = session.state.element?.elementId ?? 0;
  for await (const message of session) {
    conversation.received++;
    conversation.lastAtMs = performance.now();
    elementId = session.state.element?.elementId ?? elementId; // the session may have ended since
    const reply = Buffer.from(message.data).toString('utf8');
    if (json)
      output.json({ event: 'reply', elementId, payloadProtocolId: message.payloadProtocolId, text: reply });
    else output.line(`[${idText(elementId)}] ${printable(reply)}`);
  }
}

/** Waits for one reply to each line, or until nothing was sent or received for `waitMs`, because not every service answers each line once. */
async function untilQuiet(conversation: Conversation, waitMs: number): Promise<void> {
  const isAnswered = (): boolean => conversation.sent > 0 && conversation.received >= conversation.sent;
  while (!isAnswered() && performance.now() - conversation.lastAtMs < waitMs) await setTimeout(pollMs);
}

const pollMs = 20;
