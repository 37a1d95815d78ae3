import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { moodOf } from '../events.ts';
import type { SentMessage } from '../scene/world-log.ts';
import { sentenceOf } from '../sentences.ts';
import type { ComponentView, Deed, Note, Verb } from '../view.ts';
import { activityText, ageText, titleOf } from '../wording.ts';
import { ActionButton } from './action-button.tsx';
import { CaptureButtons } from './captures.tsx';
import type { OpenCapture } from './captures.tsx';
import type { PlayedWorld } from './player.ts';

const shownNotes = 100;
const shownMessages = 60;

interface VerbButton {
  readonly verb: Verb;
  readonly label: string;
  readonly key: string;
}

const verbButtons: readonly VerbButton[] = [
  { verb: 'start', label: 'Start', key: 's' },
  { verb: 'kill', label: 'Kill', key: 'k' },
  { verb: 'unplug', label: 'Unplug', key: 'u' },
  { verb: 'hang', label: 'Hang', key: 'h' },
  { verb: 'wake', label: 'Wake', key: 'h' },
  { verb: 'drain', label: 'Drain', key: 'd' },
];

/** What can be done to a component now. */
export function buttonsFor(component: ComponentView | undefined): readonly VerbButton[] {
  const isUnplugged = component?.activity.type === 'unplugged';
  return verbButtons
    .filter(({ verb }) => component?.verbs.includes(verb))
    .map((button) => (isUnplugged && button.verb === 'wake' ? { ...button, label: 'Plug in' } : button));
}

interface SelectedProperties {
  readonly selected: ComponentView;
  readonly onDeeds: (deeds: readonly Deed[]) => void;
}

export function SelectedControls({ selected, onDeeds }: SelectedProperties): JSX.Element {
  return (
    <div class="buttons selected">
      <strong>{titleOf(selected)}</strong>
      {buttonsFor(selected).map(({ verb, label, key }) => (
        <ActionButton
          key={verb}
          label={label}
          shortcut={key}
          onPress={() => onDeeds([{ verb, who: selected.name }])}
        />
      ))}
      <span>{activityText(selected.activity)}</span>
      {selected.server !== undefined && <small>{aboutText(selected)}</small>}
    </div>
  );
}

function aboutText({ pool, policy, home, server, ageMs }: ComponentView): string {
  const facts = {
    'as of': ageMs === undefined ? undefined : `${ageText(ageMs)} ago`,
    state: server?.stateText,
    reason: server?.reason,
    errors: server?.errors,
    latency: server?.latency,
    'certificate until': server?.certificateExpiry,
    pool,
    policy,
    [ageMs === undefined ? 'watched by' : 'last watched by']: home,
    host: server?.host,
    version: server?.version,
    identity: server?.owner,
    labels: server?.labels,
  };
  return Object.entries(facts)
    .flatMap(([name, value = '']) => (value === '' ? [] : `${name} ${value}`))
    .join(' · ');
}

interface NotesProperties {
  readonly notes: readonly Note[];
  readonly beganAtMs: number | undefined;
  /** Stays in view while its consequences fill the log. Undefined where visitors only watch. */
  readonly lastAction: string | undefined;
  readonly explainsPauses: boolean;
}

export function Notes({ notes, beganAtMs, lastAction, explainsPauses }: NotesProperties): JSX.Element {
  const timeOf = (atMs: number): string =>
    beganAtMs === undefined ? (atMs / 1_000).toFixed(2) : new Date(beganAtMs + atMs).toLocaleTimeString();
  return (
    <section class="panel log">
      <h2>What happened</h2>
      {lastAction !== undefined && (
        <p class="last-action" aria-live="polite" title={lastAction}>
          Last action: <b>{lastAction}</b>
        </p>
      )}
      <ol class="notes" tabIndex={0} aria-label="What happened, latest first">
        {notes
          .slice(-shownNotes)
          .reverse()
          .map((note, index) => (
            <li key={index} class={moodOf(note.event)}>
              <time>{timeOf(note.atMs)}</time> {sentenceOf(note)}
            </li>
          ))}
      </ol>
      {explainsPauses && (
        <p class="legend">
          A pause lasts from one server's last answer to the next one's first. It includes the painting, which
          is slow on purpose. A point is a pixel.
        </p>
      )}
    </section>
  );
}

const filters = {
  ASAP: 'to and from registrars (ASAP)',
  ENRP: 'between registrars (ENRP)',
  data: 'data',
  cookie: 'cookies',
} satisfies Record<SentMessage['kind'], string>;

/** The latest messages, or those of a capture file; the selected one with its fields and bytes. */
export function Messages({ world }: { readonly world: PlayedWorld }): JSX.Element {
  const [kinds, setKinds] = useState<readonly string[]>(['ASAP', 'ENRP']);
  const [open, setOpen] = useState<SentMessage>();
  const [capture, setCapture] = useState<OpenCapture>();
  const toggle = (kind: string): void =>
    setKinds(kinds.includes(kind) ? kinds.filter((other) => other !== kind) : [...kinds, kind]);
  const listed = (messages: readonly SentMessage[]): SentMessage[] =>
    messages.filter(({ kind }) => kinds.includes(kind));
  // A file does not change, and can have thousands.
  const captured = useMemo(
    () => capture && <MessageList messages={listed(capture.messages)} onOpen={setOpen} />,
    [capture, kinds],
  );
  return (
    <section class="panel">
      <h2>{capture === undefined ? 'Messages' : `${capture.messages.length} messages of ${capture.name}`}</h2>
      <CaptureButtons packets={world.packets} isOpen={capture !== undefined} onOpen={setCapture} />
      <p role="alert">{capture?.problem}</p>
      <div class="buttons">
        {Object.entries(filters).map(([kind, label]) => (
          <label key={kind}>
            <input type="checkbox" checked={kinds.includes(kind)} onChange={() => toggle(kind)} /> {label}
          </label>
        ))}
      </div>
      {open !== undefined && <OpenMessage message={open} onClose={() => setOpen(undefined)} />}
      {captured ?? (
        <MessageList messages={listed(world.log.messages).slice(-shownMessages).reverse()} onOpen={setOpen} />
      )}
    </section>
  );
}

interface MessageListProperties {
  readonly messages: readonly SentMessage[];
  readonly onOpen: (message: SentMessage) => void;
}

function MessageList({ messages, onOpen }: MessageListProperties): JSX.Element {
  return (
    <ol class="messages" tabIndex={0} aria-label="Messages">
      {messages.map((message) => (
        <li key={message.number}>
          <button type="button" onClick={() => onOpen(message)}>
            <time>{(message.atMs / 1_000).toFixed(2)}</time> {message.from} → {message.to}{' '}
            {message.details().type}
          </button>
        </li>
      ))}
    </ol>
  );
}

function OpenMessage({
  message,
  onClose,
}: {
  readonly message: SentMessage;
  readonly onClose: () => void;
}): JSX.Element {
  const { type, content, bytes } = message.details();
  return (
    <div class="message">
      <button type="button" onClick={onClose} aria-label="Close the message">
        ×
      </button>
      <p>
        {message.kind}, {message.from} → {message.to}, {bytes.length} bytes
      </p>
      <p>
        {type} {content}
      </p>
      <pre tabIndex={0}>{hexDump(bytes)}</pre>
    </div>
  );
}

function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let start = 0; start < Math.min(bytes.length, 512); start += 16) {
    const line = Array.from(bytes.subarray(start, start + 16), (byte) => byte.toString(16).padStart(2, '0'));
    lines.push(`${start.toString(16).padStart(4, '0')}  ${line.join(' ')}`);
  }
  return lines.join('\n');
}
