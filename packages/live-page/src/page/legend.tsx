import type { JSX } from 'preact';
import type { PoolView } from '../view.ts';
import { controlsText } from '../wording.ts';

/** The rows of the map. */
export const roles = [
  { kind: 'registrar', label: 'Registrars', task: 'list the servers that are alive', ifEmpty: '' },
  { kind: 'element', label: 'Servers', task: 'do the work', ifEmpty: 'No server is registered.' },
  {
    kind: 'user',
    label: 'Clients',
    task: 'ask a registrar for a server',
    ifEmpty:
      'Only clients that send status reports appear here. The dashboard needs --status-listen, and each client --status-server.',
  },
] as const;

interface LegendProperties {
  readonly view: PoolView;
  readonly hasTraffic: boolean;
}

/** Explains the map and its buttons. */
export function Legend({ view, hasTraffic }: LegendProperties): JSX.Element {
  return (
    <p class="legend">
      <span class="tasks">{roles.map(({ label, task }) => `${label} ${task}. `)}</span>A line joins each
      server to the registrar that watches it. A line from a client is a session: its conversation with a
      server. A server's bar is its load.
      {view.components.some(({ policy }) => policy !== undefined) &&
        " A pool's policy decides which of its servers a client gets."}
      {hasTraffic && ' Dots are messages.'}
      {view.verbs !== undefined && ` ${controlsText(view.verbs)}`}
    </p>
  );
}
