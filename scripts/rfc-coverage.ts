/*
 * Prints section by section what implements and what tests the RFCs of RSerPool.
 *
 *     npx tsx scripts/rfc-coverage.ts            prints Markdown; fails where something is missing
 *     npx tsx scripts/rfc-coverage.ts --check    prints only what is missing
 */
import { printAndCheck } from './rfc-coverage/coverage-page.ts';
import { notes } from './rfc-coverage/notes.ts';
import { rfcs } from './rfc-coverage/sections.ts';

printAndCheck({
  title: 'RFC coverage',
  notesPath: 'scripts/rfc-coverage/notes.ts',
  citation: 'RFC 5352 section 3.1',
  rfcs,
  notes,
  isSubjectOf: (packageName) => packageName !== 'sctp', // which has a page of its own
});
