// Which fields of a head fit into its short form (short-heads.ts). The tables are exhaustive, so a new field does not compile until it is listed.
import type { Answer, CallHead, CallRequest, Open } from './call-messages.ts';

/** `short`: the short form encodes the field, or checks that it has its usual value. `json`: a head that sets the field is sent as JSON. */
type FieldForms<Head> = Readonly<Record<keyof Head, 'short' | 'json'>>;

function fitCheck<Head>(forms: FieldForms<Head>): (head: Head) => boolean {
  const jsonOnly = new Set(Object.keys(forms).filter((name) => forms[name as keyof Head] === 'json'));
  return (head) => {
    for (const name in head)
      if (head[name] !== undefined && head[name] !== false && jsonOnly.has(name)) return false;
    return true;
  };
}

export const fitsShortCall = fitCheck<CallHead>({
  type: 'short',
  id: 'short',
  method: 'short',
  attempt: 'short',
  received: 'short',
  taken: 'short',
  session: 'short',
  key: 'short',
  sorted: 'short',
  at: 'short',
  left: 'short',
  firm: 'short',
  whole: 'short',
  meta: 'json',
  checksum: 'json',
  repeats: 'json',
  resume: 'json',
  upload: 'json',
  journal: 'json',
  departure: 'json',
  page: 'json',
  interrupted: 'json',
  ownerKey: 'json',
  mayMove: 'json',
  named: 'json',
  hasParent: 'json',
  rememberedKeys: 'json',
});

export const fitsShortOpen = fitCheck<Open>({
  type: 'short',
  session: 'short',
  token: 'short',
  maxAgeMs: 'short',
  history: 'short',
  joins: 'json',
  name: 'json',
});

export const fitsShortHeld = fitCheck<Extract<CallRequest, { type: 'held' }>>({
  type: 'short',
  id: 'short',
  segments: 'short',
  read: 'json',
});

const answerForms: FieldForms<Answer> = {
  type: 'short',
  id: 'short',
  state: 'short',
  status: 'json',
  paced: 'json',
  effect: 'json',
  isText: 'json',
  isPacked: 'json',
  history: 'json',
  cancelled: 'json',
  resume: 'json',
  commit: 'json',
  opens: 'json',
  ofState: 'json',
  awaits: 'json',
  awaitsAll: 'json',
  idleAt: 'json',
  delayed: 'json',
  verdict: 'json',
  movedKeys: 'json',
  fingerprints: 'json',
  finished: 'json',
};

export const fitsShortResult = fitCheck<Answer>({
  ...answerForms,
  effect: 'short',
  isText: 'short',
  isPacked: 'short',
  history: 'short',
  finished: 'short',
});

export const fitsShortJournal = fitCheck<Answer>({ ...answerForms, awaits: 'short', awaitsAll: 'short' });
