import {
  demoProblems,
  type DemoStep,
  eventJson,
  type Invitation,
  invitationText,
  parseInvitation,
  stepSentence,
} from '@rserpool/demo';
import { transportNames } from '@rserpool/pool';
import { isLoopback } from '@rserpool/pool-engine';
import { parseHostAndPort } from '@rserpool/pool/internal';
import type { PoolEvent } from '@rserpool/live-page/events';
import { sentenceOf } from '@rserpool/live-page/sentences';
import { ExitCode } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { printDemoResult } from '../output/print-demo-result.ts';
import { RemindingOutput } from '../output/reminding-output.ts';
import { defineCommand } from '../program/define-command.ts';
import { wrongOption } from '../settings/option-file.ts';
import { choice, duration, flag, inGroup, parsed, timerDuration, withDefault } from '../settings/setting.ts';

const storyMs = 18_000;
const anywhere = { host: '0.0.0.0', port: 0 };
/** Runs the command in a clone and in a project that has the package. It never downloads a package of that name. */
const rserpool = 'npx --no-install rserpool';

/** Each command has a line of its own, because zsh and cmd.exe do not take `#` for a comment. */
const nextSteps = `The demo has ended. To run it again, and have an hour to open its page:
  ${rserpool} demo --duration 1h
To watch a simulated pool in your browser, without any processes:
  ${rserpool} live
`;

/** `rserpool demo`: runs a whole system on this machine, and kills parts of it while clients send requests. */
export const demoCommand = defineCommand({
  name: 'demo',
  summary:
    'start a whole pool on this machine, kill parts of it or let you do it, and show that no request is lost',
  arguments: [],
  settings: {
    duration: duration('<seconds>', 'how long clients send requests if nobody looks', {
      minMs: 5_000,
      defaultText: '18s; with --invite until somebody does',
    }),
    interval: withDefault(
      timerDuration('<time>', 'time between two requests of a client', { minMs: 1 }),
      100,
    ),
    transport: choice('<transport>', 'transport to use (default: auto)', transportNames),
    tls: flag('use TLS with a new key, and encrypt state cookies'),
    json: flag('print one JSON object for each line, and the result last'),
    ...inGroup('Other machines', {
      invite: flag('use TLS, listen on the network, and print the command with which other machines join'),
      inviteAt: parsed(
        '<host:port>',
        'the same at this address (default: a free port at the address of the default route)',
        (address) => parseHostAndPort(address, anywhere),
      ),
      join: parsed('<host:port/secret>', 'run two servers for the demo of another machine', parseInvitation),
      insecure: flag('with --invite: do without TLS; with --join: join such a demo'),
    }),
  },
  logLevel: 'warn',
  examples: [
    ['demo', 'three registrars, five servers and two clients on 127.0.0.1, for half a minute'],
    ['demo --duration 1h', 'wait up to an hour for you to open the page'],
    ['demo --transport tcp', 'the same over TCP instead of SCTP in UDP'],
    ['demo --tls', 'the same over TLS'],
    ['demo --invite', 'let other machines add servers, which the same page shows and kills'],
    ['demo --json | tail -n 1', 'print only the result'],
  ],
  notes: [
    'Open the printed address in a browser to kill, stop and start the processes yourself. The demo ends when you close the page, or press Ctrl+C.',
    'If nobody looks, it kills a server that is in use, the registrar that most servers depend on, and another server, all with SIGKILL.',
    'The exit code is 0 if no request and no point of a picture was lost, and another registrar took over.',
    'With --invite and --insecure, anybody in the network can read and use the pool. The page stays on 127.0.0.1.',
  ],
  async run({ output, interruption }, settings) {
    const { signal } = interruption;
    const printer = new DemoPrinter(output, settings.json);
    const onEvent = (who: string, event: PoolEvent): void => printer.event(who, event);
    const inviteAt = settings.inviteAt ?? (settings.invite ? anywhere : undefined);
    const { insecure } = settings;
    if (settings.join !== undefined) {
      if (inviteAt !== undefined || settings.tls || (settings.transport ?? settings.duration) !== undefined)
        throw wrongOption(
          '--join',
          'expected no --invite, --tls, --transport or --duration: the inviting demo decides',
        );
      const { joinDemo } = await import('@rserpool/demo/join-demo');
      await joinDemo({ invitation: settings.join, insecure, signal, onEvent });
      return ExitCode.ok;
    }
    const needsTls = inviteAt !== undefined && !isLoopback(inviteAt.host) && !insecure;
    if (needsTls && !['auto', 'tls'].includes(settings.transport ?? 'auto'))
      throw wrongOption(
        '--transport',
        'with --invite, any host could use a pool without TLS. Remove this option, or add --insecure if you trust every host of the network',
      );
    const { runDemo } = await import('@rserpool/demo/run-demo'); // with an HTTP server, which other commands need not load
    const end = await runDemo({
      durationMs: settings.duration ?? (inviteAt === undefined ? storyMs : Infinity),
      pingIntervalMs: settings.interval,
      transport: settings.transport ?? 'auto',
      tls: settings.tls || needsTls,
      insecure,
      inviteAt,
      signal,
      catchNextSignal: () => interruption.catchNextSignal(),
      onPage: (url) => printer.page(url),
      onInvitation: (invitation) => printer.invitation(invitation),
      onEvent,
      progress: (step) => printer.progress(step),
    }).finally(() => printer.end());
    const problems = demoProblems(end.result);
    if (settings.json) output.json({ event: 'result', ...end.result, problems });
    else {
      printDemoResult(end, output);
      output.line(nextSteps);
      output.line(problems.length === 0 ? 'Nothing was lost.' : `Failed: ${problems.join('; ')}.`);
    }
    return interruption.exitCode ?? (problems.length === 0 ? ExitCode.ok : ExitCode.failure);
  },
});

/** Prints what happens, for people or as JSON. */
class DemoPrinter {
  readonly #output: Output;
  readonly #lines: RemindingOutput;
  readonly #isJson: boolean;
  readonly #startMs = performance.now();

  constructor(output: Output, isJson: boolean) {
    this.#output = output;
    this.#isJson = isJson;
    this.#lines = new RemindingOutput({
      isTerminal: process.stdout.isTTY && process.env['TERM'] !== 'dumb',
      columns: () => (process.stdout.isTTY ? process.stdout.columns : 0),
      line: (text) => output.line(text),
    });
  }

  page(url: string): void {
    if (this.#isJson) return this.#output.json({ event: 'page', url });
    this.#lines.line(`To watch these processes and to kill them yourself, open ${url}`);
    this.#lines.remind(`\nThe demo's page:\n  ${url}\n`);
  }

  /** The page is gone, so its address is of no more use. */
  end(): void {
    if (!this.#isJson) this.#lines.end('');
  }

  invitation(invitation: Invitation): void {
    const join = invitationText(invitation);
    // Shells take the brackets of an IPv6 address for a pattern.
    const command = `${rserpool} demo --join ${join.includes('[') ? `"${join}"` : join}`;
    if (this.#isJson) this.#output.json({ event: 'invitation', join, command });
    else
      this.#lines.line(
        `\nTo add another machine, run this there, in a clone or where the package is installed. It contains a secret.\n\n  ${command}\n`,
      );
  }

  event(who: string, event: PoolEvent): void {
    if (this.#isJson) return this.#printJson(eventJson(who, event));
    // A complete picture every few seconds would push the addresses off the screen.
    if (event.type === 'picture' && event.missingPoints === 0) return;
    this.#printLine(sentenceOf({ who, event }));
  }

  progress(step: DemoStep): void {
    if (this.#isJson) this.#printJson({ text: stepSentence(step, 'rfc') });
    else this.#printLine(stepSentence(step).replace(/^./, (letter) => letter.toUpperCase()));
  }

  get #elapsedMs(): number {
    return performance.now() - this.#startMs;
  }

  #printJson(fields: object): void {
    this.#output.json({ event: 'progress', atMs: Math.round(this.#elapsedMs), ...fields });
  }

  #printLine(text: string): void {
    this.#lines.line(`${(this.#elapsedMs / 1000).toFixed(1).padStart(5)} s  ${text}`);
  }
}
