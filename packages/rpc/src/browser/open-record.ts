// Chooses where a call keeps its progress.
import { CallRecord } from './call-record.ts';
import type { CallSpec, Target } from './call-target.ts';
import { borrowJournal } from './keyed-journals.ts';
import { namedRecordOf } from './named-record.ts';
import type { NamedRecord } from './named-record.ts';
import type { PageSession } from './page-session.ts';
import type { StoredCall } from './stored-entry.ts';

export type AnyRecord = CallRecord | NamedRecord;

interface RecordParts {
  readonly target: Target;
  readonly spec: CallSpec;
  readonly holder: PageSession;
  /** Fires when the application is through with the call. */
  readonly ended: AbortSignal;
  /** Gives the cleanup that follows a Stop, if there is one. */
  readonly cleanup: () => Promise<unknown> | undefined;
}

export function openRecord(
  call: StoredCall,
  { target, spec, holder, ended, cleanup }: RecordParts,
): AnyRecord {
  const { session, journals, named } = target;
  const { purpose } = spec;
  if (purpose === 'finish' && spec.record) return spec.record;
  if (named) return namedRecordOf(named, call, purpose === 'resume', ended);
  if (purpose === 'call' && session === undefined && call.key) {
    const name = JSON.stringify([call.method, call.input, call.key]);
    const onEnd = borrowJournal(journals, name, holder.entry);
    ended.addEventListener('abort', () => {
      const running = cleanup();
      if (running === undefined) onEnd();
      else running.then(onEnd, onEnd);
    });
  }
  return new CallRecord({ session: holder, hasState: session !== undefined, purpose, call, ended });
}
