import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { pipeline, type Readable } from 'node:stream';
import { constants, createGunzip } from 'node:zlib';
import { CaptureDecoder, type CaptureNote, type DecodedMessage } from '@rserpool/capture';
import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { messageText } from '@rserpool/wire';
import { CommandError, ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { choice, flag, texts } from '../settings/setting.ts';

const protocols = [
  'asap',
  'enrp',
  'fractal',
  'ping-pong',
  'calcapp',
  'scripting',
  'component-status',
  'data',
] as const satisfies readonly DecodedMessage['protocol'][];

/** `rserpool decode`: prints the messages in a capture file. */
export const decodeCommand = defineCommand({
  name: 'decode',
  summary: 'print the RSerPool messages in a packet capture, live or from a file',
  arguments: [
    { name: '<file>', description: 'pcapng or pcap file, may be compressed with gzip; - for standard input' },
  ],
  settings: {
    protocol: choice('<protocol>', 'print only messages of this protocol', protocols),
    type: texts(
      '<type>',
      'print only messages of this type, such as registration, presence, cookie or malformed',
    ),
    json: flag('print one JSON object for each message'),
  },
  logLevel: 'warn',
  examples: [
    ['tcpdump -i any -U -w - | rserpool decode -', 'decode live traffic, until Ctrl-C'],
    [
      'ssh HOST tcpdump -i any -U -w - not port 22 | rserpool decode -',
      'decode live traffic of another machine',
    ],
    ['decode capture.pcapng', 'print one line for each message'],
    ['decode capture.pcapng --protocol enrp --type handle-update', 'print only changes of the handlespace'],
    ['decode capture.pcapng --json | jq .message', 'print the messages as JSON'],
  ],
  notes: [
    'Messages are found over SCTP, SCTP in UDP, TCP and multicast.',
    'To follow a file that is still being written: tail -c +1 -f capture.pcapng | rserpool decode -',
    'JSON objects have time, frame, source, destination, transport, protocol, payloadProtocolId, type, and message or error.',
    'In JSON, bytes are hexadecimal, 64-bit numbers are strings, and times without end are "infinity".',
  ],
  async run({ output, log, interruption }, settings, [file = '-']) {
    const notes = new NoteLog(log);
    const decoder = new CaptureDecoder({ onNote: (note) => notes.add(note) });
    let count = 0;
    const print = (messages: Iterable<DecodedMessage>): void => {
      for (const message of messages) {
        count++;
        if (output.closed.aborted) return;
        if (settings.protocol !== undefined && message.protocol !== settings.protocol) continue;
        if (settings.type.length > 0 && !settings.type.includes(message.type)) continue;
        if (settings.json) output.json(record(message));
        else output.line(line(message));
      }
    };
    const interrupted = new AbortController();
    interruption.signal.addEventListener('abort', () => {
      setTimeout(() => interrupted.abort(), file === '-' ? lastPacketsMs : 0).unref();
    });
    try {
      const stop = AbortSignal.any([output.closed, interrupted.signal]);
      for await (const bytes of captureBytes(file, stop)) {
        print(decoder.push(bytes));
        await output.flushed(stop);
      }
      if (!stop.aborted) print(decoder.finish());
    } catch (cause) {
      const reason = messageOf(cause);
      throw new CommandError(ExitCode.failure, `cannot read ${file}: ${reason}`, { cause });
    } finally {
      notes.finish();
    }
    if (count === 0)
      throw new CommandError(
        interruption.exitCode ?? ExitCode.failure,
        `${file}: no messages found${notes.first === undefined ? '' : `: ${notes.first}`}`,
      );
    return interruption.exitCode ?? ExitCode.ok;
  },
});

/** Ctrl-C also ends the program that captures packets for us. We wait this long for its last ones. */
const lastPacketsMs = 500;

/** Logs notes that differ only in their numbers once, and their count at the end, because a capture can cause millions. */
class NoteLog {
  readonly #log: Log;
  readonly #kinds = new Map<string, { readonly note: string; times: number }>();

  constructor(log: Log) {
    this.#log = log;
  }

  get first(): string | undefined {
    const [kind] = this.#kinds.values();
    return kind?.note;
  }

  add({ frame, text, kind }: CaptureNote): void {
    const known = this.#kinds.get(kind);
    if (known !== undefined) {
      known.times++;
      return;
    }
    this.#kinds.set(kind, { note: text, times: 1 });
    this.#log('warn', 'capture', { frame, note: text });
  }

  finish(): void {
    for (const kind of this.#kinds.values()) if (kind.times > 1) this.#log('warn', 'capture', kind);
  }
}

function line(message: DecodedMessage): string {
  const { time, source, destination, transport, protocol, type } = message;
  const content =
    message.message === undefined
      ? `${message.error.text} (at byte ${message.error.offset} of ${message.data.length})`
      : messageText(message.message);
  return `${time ?? '-'} ${source} > ${destination} ${transport} ${protocol} ${type} ${content}`.trimEnd();
}

function record(message: DecodedMessage): object {
  const { time, frame, source, destination, transport, protocol, payloadProtocolId, type } = message;
  const content = message.message === undefined ? { error: message.error } : { message: message.message };
  return {
    time: time ?? null,
    frame,
    source,
    destination,
    transport,
    protocol,
    payloadProtocolId,
    type,
    ...content,
  };
}

/**
 * Reads a file, or standard input for `-`, as its bytes arrive. Decompresses gzip.
 * @param stop stops reading
 * @throws the error of the file system or of zlib
 */
export async function* captureBytes(file: string, stop: AbortSignal): AsyncGenerator<Uint8Array, void> {
  const source: Readable = file === '-' ? process.stdin : createReadStream(file);
  stop.addEventListener('abort', () => source.destroy(), { once: true });
  try {
    await once(source, 'readable', { signal: stop });
    const start = source.read() as Uint8Array | null;
    if (start !== null) source.unshift(start);
    yield* start?.[0] === 0x1f && start[1] === 0x8b ? decompressed(source) : source;
  } catch (error) {
    if (!stop.aborted) throw error;
  }
}

/** Of a file that is truncated or still being written, it yields everything that is there. */
function decompressed(source: Readable): AsyncIterable<Uint8Array> {
  // The iterator throws any error, so the callback can ignore it.
  return pipeline(source, createGunzip({ finishFlush: constants.Z_SYNC_FLUSH }), () => undefined);
}
