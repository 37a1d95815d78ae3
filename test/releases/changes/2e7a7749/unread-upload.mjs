// Corrects 0.3.0: a file stayed open if its call succeeded without reading it.
import { createReadStream } from 'node:fs';
import { CallError } from 'rserpool';
import { start } from './shared/calls.mjs';

const { pool } = await start('files', {
  skip: () => 'known already',
  refuse() {
    throw new CallError('full', 'no room');
  },
});
for (const method of ['skip', 'refuse']) {
  const file = createReadStream(new URL(import.meta.url));
  const answer = await pool[method](file).catch((error) => error.code);
  await pool.skip(); // a source closes after its call has ended
  console.log(`${answer}: the file is ${file.destroyed ? 'closed' : 'open'}`);
}
process.exit();
