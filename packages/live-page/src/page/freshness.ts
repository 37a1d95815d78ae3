import type { PoolView } from '../view.ts';
import { ageText, oldListText } from '../wording.ts';

/** Commands send a view at least every second. */
const silenceLimitMs = 3_000;

/** What the page knows of its connection to the command. */
export interface Contact {
  /** `rejected`: the command answers, but does not accept the link's token. */
  readonly connection: 'connecting' | 'open' | 'lost' | 'rejected';
  /** Since the latest view arrived; undefined before the first. */
  readonly silentForMs: number | undefined;
}

export interface Freshness {
  /** Nothing in the view is known to be true now. */
  readonly isOld: boolean;
  /** What a visitor must know to read the page rightly. */
  readonly notice: string | undefined;
}

const phaseNotices = {
  starting: 'The demo is starting its processes …',
  running: undefined,
  ending: 'The demo is ending. Its clients wait up to 10 s for answers to their pings …',
};

/** Decides whether the latest view of a command may be shown as the present. */
export function freshnessOf(view: PoolView, { connection, silentForMs }: Contact): Freshness {
  if (view.phase === 'ended')
    return {
      isOld: true,
      notice: 'The demo has ended. These are its final figures; its terminal has the details.',
    };
  if (connection === 'rejected') {
    const age =
      silentForMs === undefined ? '' : ` This page shows how things were ${ageText(silentForMs)} ago.`;
    return {
      isOld: true,
      notice: `This link is no longer valid: open the one that the command printed.${age}`,
    };
  }
  if (silentForMs === undefined) {
    const notice = connection === 'lost' ? 'The command cannot be reached, trying again …' : 'Connecting …';
    return { isOld: true, notice };
  }
  if (connection === 'lost' || silentForMs >= silenceLimitMs) {
    const command = view.phase === undefined ? "The dashboard's process" : 'The demo';
    const cause = connection === 'lost' ? 'cannot be reached' : 'does not answer';
    const age = ageText(silentForMs);
    return {
      isOld: true,
      notice: `${command} ${cause}. This page shows how things were ${age} ago, and keeps trying.`,
    };
  }
  return { isOld: false, notice: view.phase === undefined ? oldListText(view) : phaseNotices[view.phase] };
}

/** The view of a command that has been silent: nothing can be done, and what was old is older still. */
export function agedView(view: PoolView, silentForMs: number): PoolView {
  const components = view.components.map((component) => ({
    ...component,
    verbs: [],
    ...(component.ageMs !== undefined && { ageMs: component.ageMs + silentForMs }),
  }));
  return { ...view, components };
}
