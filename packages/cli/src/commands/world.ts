import { writeFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { CaptureWriter } from '@rserpool/capture';
import { messageOf } from '@rserpool/runtime';
import { decodeText, readText, splitLines, TextEncodingError } from '@rserpool/runtime/text';
import {
  ConversationFileError,
  ConversationRunError,
  parseConversation,
  runConversation,
} from '@rserpool/virtual-network';
import type { Conversation, ConversationOptions, ConversationResult } from '@rserpool/virtual-network';
import { CommandError, ExitCode } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { defineCommand } from '../program/define-command.ts';
import { choice, flag, integer, text } from '../settings/setting.ts';

/** `rserpool world`: runs a conversation file in virtual time. */
export const worldCommand = defineCommand({
  name: 'world',
  summary: 'run a scenario file as a deterministic simulation, and check its expectations',
  arguments: [
    { name: '<file>', description: 'scenario file (docs/rserpool/simulator.md); - for standard input' },
  ],
  settings: {
    seed: integer('<n>', 'random seed (default: the one in the file)', { min: 0 }),
    trace: flag('print every message and event'),
    fidelity: choice('<fidelity>', 'how messages are encoded (default: as the file says)', [
      'typed',
      'rfc',
      'rsplib',
    ]),
    capture: text('<file>', 'write all packets to this pcapng file, for Wireshark'),
    json: flag('print one JSON object'),
  },
  logLevel: 'warn',
  examples: [
    ['world takeover.world', 'check all expectations of the file'],
    ['world takeover.world --trace', 'print every message too'],
    ['world takeover.world --seed 7 --fidelity rsplib', 'another run, with messages encoded as RSPLIB does'],
    ['world takeover.world --capture takeover.pcapng', 'look at its packets in Wireshark'],
    ["world takeover.world --json | jq '.failures[].line'", 'print the lines with expectations that failed'],
  ],
  notes: [
    'Fidelity: typed passes messages as objects, which is fast; rfc and rsplib encode every message.',
    'The same file, seed and fidelity give the same run on every machine.',
    'The exit code is 0 if all expectations hold, 1 if one fails, and 2 if the file is wrong or has none.',
  ],
  async run({ output }, { seed, trace, fidelity, capture, json }, [file = '-']) {
    const conversation = parse(await readConversation(file), file);
    if (capture !== undefined && fidelity === 'typed')
      throw new CommandError(
        ExitCode.usage,
        '--capture: expected --fidelity rfc or rsplib, got typed, which has no packets',
      );
    const packets = new CaptureWriter();
    const result = run(conversation, {
      ...(seed === undefined ? {} : { seed }),
      ...(capture === undefined ? {} : recording(conversation, packets)),
      ...(fidelity === undefined ? {} : { fidelity }),
    });
    if (capture !== undefined) await writeFile(capture, packets.file());
    const hasConditions = result.conditions > 0;
    const held = hasConditions && result.failures.length === 0;
    if (json) {
      const { trace: lines, ...rest } = result;
      output.json({ file, title: conversation.title, held, ...rest, ...(trace ? { trace: lines } : {}) });
    } else {
      if (trace) for (const line of result.trace) output.line(line);
      if (hasConditions) printResult(output, conversation, result);
    }
    // This comes after the run, so that a file without conditions still gives its trace and its capture.
    if (!hasConditions)
      throw new CommandError(
        ExitCode.usage,
        `${file}: the scenario has no condition, so nothing was checked. Add one, such as 'within 5 s: views agree'`,
      );
    return held ? ExitCode.ok : ExitCode.failure;
  },
});

/** Options for a run whose packets are kept. */
function recording({ fidelity }: Conversation, packets: CaptureWriter): ConversationOptions {
  return {
    fidelity: fidelity === 'typed' ? 'rfc' : fidelity,
    observer: { onPacket: (packet) => packets.add(packet) },
  };
}

async function readConversation(file: string): Promise<string> {
  try {
    return file === '-' ? decodeText(await buffer(process.stdin), 'standard input') : await readText(file);
  } catch (cause) {
    if (cause instanceof TextEncodingError) throw new CommandError(ExitCode.usage, cause.message, { cause });
    const reason = messageOf(cause);
    throw new CommandError(ExitCode.usage, `cannot read ${file}: ${reason}`, { cause });
  }
}

function parse(text: string, file: string): Conversation {
  try {
    return parseConversation(splitLines(text), file);
  } catch (cause) {
    if (!(cause instanceof ConversationFileError)) throw cause;
    throw new CommandError(ExitCode.usage, cause.message, { cause });
  }
}

function run(conversation: Conversation, options: ConversationOptions): ConversationResult {
  try {
    return runConversation(conversation, options);
  } catch (cause) {
    if (!(cause instanceof ConversationRunError)) throw cause;
    throw new CommandError(ExitCode.usage, cause.message, { cause });
  }
}

function printResult(output: Output, { file, title }: Conversation, result: ConversationResult): void {
  const { failures, conditions, seed, fidelity, durationMs, eventsRun } = result;
  for (const { line, text, found, timeMs } of failures) {
    output.line(`${file}:${line}: does not hold: ${text}`);
    output.line(`    at ${timeMs / 1_000} s: ${found}`);
  }
  const verdict =
    failures.length === 0
      ? `all ${conditions} conditions hold`
      : `${failures.length} of ${conditions} conditions do not hold`;
  output.line(
    `${title}: ${verdict} (seed ${seed}, ${fidelity}, ${durationMs / 1_000} s of virtual time, ${eventsRun} events)`,
  );
}
