// Programs read the texts of views and of `demo --json`, so those keep the RFCs' terms. People get them in plain words.
// Each pattern is tied to the beginning or end of one of our own texts, so that pool names and reasons stay as users wrote them.
import type { RegistrarEvent } from '@rserpool/pool-engine';
import { counted } from './events.ts';
import type { ComponentView, PoolView } from './view.ts';

type RemovalReason = Extract<RegistrarEvent, { type: 'removed' }>['reason'];

const removal = 'is no longer in the pool: ';
const removalReasons: Readonly<Record<RemovalReason, string>> = {
  deregistered: 'it has said goodbye',
  expired: 'it has not renewed its registration',
  'keep-alive-unanswered': 'it does not answer its registrar',
  'association-lost': 'its registrar has lost the connection to it',
  'adoption-failed': 'its new registrar cannot reach it',
  reported: 'clients cannot reach it',
  denied: 'the access rules exclude it',
  'removed-by-home': 'its registrar has removed it',
  unlisted: 'its registrar does not list it',
  'unreachable-from-here': 'a registrar cannot reach it',
};

/** @param text of `sentenceOf`, or of the demo's progress */
export function plainSentence(text: string): string {
  const [, reason] = Object.entries(removalReasons).find(([code]) => text === `${removal}${code}`) ?? [];
  if (reason !== undefined) return removal + reason;
  return text
    .replace(/^has its home at /, 'is now watched by ')
    .replace(/^the users stop/, 'the clients stop')
    .replace(/^(took over \d+) element/, '$1 server')
    .replace(/^(killed .*), the home of /, '$1, while it watches ');
}

const totalNames = new Map([
  ['elements', 'servers'],
  ['users', 'clients'],
  ['parts', 'answers'],
  ['answers', 'pings answered'],
  ['lost', 'pings lost'],
  ['longest pause', 'longest pause, including painting'],
]);

/** The names of totals whose value is 1. */
const singulars = new Map([
  ['pools', 'pool'],
  ['servers', 'server'],
  ['clients', 'client'],
  ['answers', 'answer'],
  ['pictures', 'picture'],
  ['pings answered', 'ping answered'],
  ['pings lost', 'ping lost'],
  ['points lost', 'point lost'],
  ['sessions moved', 'session moved'],
]);

/** What follows a total's value on the page: `1 pool`, `2 pools`. @param name in plain words */
export function totalLabel(name: string, value: string): string {
  if (value === '1') return singulars.get(name) ?? name;
  return name === 'registrars' && value.endsWith(' of 1') ? 'registrar' : name;
}

export function inPlainWords(view: PoolView): PoolView {
  return {
    ...view,
    components: view.components.map(plainComponent),
    notes: view.notes.map((note) => ({ ...note, text: plainSentence(note.text) })),
    totals: view.totals.map(([name, value]) => [totalNames.get(name) ?? name, value]),
  };
}

function plainComponent(component: ComponentView): ComponentView {
  const { kind, name, title, detail, server } = component;
  if (server !== undefined) return component; // its texts come from a user's program
  if (kind === 'user')
    return { ...component, detail: detail.replace(/^(looks for) an element$/, '$1 a server') };
  if (kind === 'element')
    return {
      ...component,
      title: title.replace(/^Element /, 'Server '),
      detail: detail.replace(/, home (\S+)$/, ', watched by $1'),
    };
  return {
    ...component,
    title: title.startsWith('Registrar ') ? `Registrar ${name}` : title,
    detail: detail
      .replace(
        /^knows (\d+), home of/,
        (_, count: string) => `lists ${counted(Number(count), 'server')}, watches`,
      )
      .replace(/home of (\d+)$/, (_, count: string) => `watches ${counted(Number(count), 'server')}`),
  };
}
