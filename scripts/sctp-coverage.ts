/*
 * Prints section by section what implements and what tests SCTP.
 *
 *     npx tsx scripts/sctp-coverage.ts            prints Markdown; fails where something is missing
 *     npx tsx scripts/sctp-coverage.ts --check    prints only what is missing
 */
import { printAndCheck } from './rfc-coverage/coverage-page.ts';
import { sctpNotes } from './rfc-coverage/sctp-notes.ts';
import { sctpRfcs } from './rfc-coverage/sctp-sections.ts';

printAndCheck({
  title: 'RFC 9260 coverage',
  notesPath: 'scripts/rfc-coverage/sctp-notes.ts',
  citation: 'RFC 9260 section 5.4',
  rfcs: sctpRfcs,
  notes: sctpNotes,
  isSubjectOf: (packageName) => packageName === 'sctp',
  subjectOf: (path) => (/\/src\/(port|association|endpoint)\//.test(path) ? 9260 : undefined),
});
