import { decodeCapture } from '@rserpool/capture';
import type { CaptureWriter, DecodedMessage } from '@rserpool/capture';
import { messageText } from '@rserpool/wire';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { SentMessage } from '../scene/world-log.ts';

/** A capture file that the visitor opened. */
export interface OpenCapture {
  readonly name: string;
  /** Oldest first. */
  readonly messages: readonly SentMessage[];
  /** Says what could not be read, or is not shown; empty if there is nothing of that kind. */
  readonly problem: string;
}

/** With more, a page gets slow. */
const mostMessages = 2_000;

interface CaptureProperties {
  /** What the pool in this page has sent; undefined if it has no packets. */
  readonly packets: CaptureWriter | undefined;
  readonly isOpen: boolean;
  readonly onOpen: (capture: OpenCapture | undefined) => void;
}

/** Saves the packets of the pool, and opens files: by a button, or dropped anywhere on the page. */
export function CaptureButtons({ packets, isOpen, onOpen }: CaptureProperties): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const open = (file: File | undefined): void => {
    if (file !== undefined) void readCapture(file).then(onOpen);
  };
  useEffect(() => {
    const onDrag = (event: DragEvent): void => {
      event.preventDefault(); // or else the browser leaves the page for the file
      if (event.type === 'drop') open(event.dataTransfer?.files[0]);
    };
    addEventListener('dragover', onDrag);
    addEventListener('drop', onDrag);
    return () => {
      removeEventListener('dragover', onDrag);
      removeEventListener('drop', onDrag);
    };
  }, []);
  return (
    <div class="buttons">
      {packets !== undefined && (
        <button type="button" onClick={() => save('rserpool.pcapng', packets.file())}>
          Save for Wireshark
        </button>
      )}
      <button type="button" onClick={() => input.current?.click()}>
        Open a capture
      </button>
      <input
        ref={input}
        type="file"
        hidden
        onChange={({ currentTarget }) => {
          open(currentTarget.files?.[0]);
          currentTarget.value = ''; // so that the same file can be opened again
        }}
      />
      {isOpen && (
        <button type="button" onClick={() => onOpen(undefined)}>
          Close the capture
        </button>
      )}
    </div>
  );
}

function save(name: string, bytes: Uint8Array<ArrayBuffer>): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([bytes]));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

async function readCapture(file: File): Promise<OpenCapture> {
  const messages: SentMessage[] = [];
  const notes = new Map<string, string>();
  const note = (text: string, kind = text): void => void notes.set(kind, text); // one of each kind
  try {
    let beganMs: number | undefined;
    for (const message of decodeCapture(await bytesOf(file), {
      onNote: ({ text, kind }) => note(text, kind),
    })) {
      if (messages.length === mostMessages) {
        note(`only the first ${mostMessages} messages are shown, and "rserpool decode" prints all`);
        break;
      }
      const timeMs = Date.parse(message.time ?? '') || 0;
      beganMs ??= timeMs;
      messages.push(shown(message, messages.length, timeMs - beganMs));
    }
    if (messages.length === 0 && notes.size === 0) note('it has none of RSerPool');
  } catch (cause) {
    note(String(cause)); // the file has gone, or is not really compressed
  }
  const reasons = [...notes.values()].join('; ');
  const start = messages.length === 0 ? 'No messages found' : 'Not everything is shown';
  return { name: file.name, messages, problem: reasons === '' ? '' : `${start}: ${reasons}.` };
}

async function bytesOf(file: File): Promise<Uint8Array> {
  const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  const isCompressed = first === 0x1f && second === 0x8b;
  const stream = isCompressed ? file.stream().pipeThrough(new DecompressionStream('gzip')) : file.stream();
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

function shown(decoded: DecodedMessage, number: number, atMs: number): SentMessage {
  const { source, destination, protocol, type, frame, data, message, error } = decoded;
  return {
    number,
    atMs,
    from: source,
    to: destination,
    element: '',
    kind: protocol === 'asap' ? 'ASAP' : protocol === 'enrp' ? 'ENRP' : 'data',
    details: () => ({
      type,
      content: `${message === undefined ? error.text : messageText(message)} (packet ${frame})`,
      bytes: data,
    }),
  };
}
