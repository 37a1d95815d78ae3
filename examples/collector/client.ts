// Uploads a file of readings. After a crash, run it again: it continues from the token beside that file.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { PoolUser, RSerPoolError } from 'rserpool';

const [device, path] = process.argv.slice(2);
if (!device || !path) throw new Error('Usage: client.ts DEVICE FILE');
const tokenPath = `${path}.token`;
const deadLetterFolder = `${path}.dead`;
/** The server's `maxMessages`. Only its current batch can make it fail, so the culprit is among that many messages. */
const batchSize = 100;
/** Long enough to wait for the end of an outage. */
const timeoutMs = 600_000;

/** A crash leaves either the old file or the new one. */
function writeAtomically(target: string, text: string): void {
  writeFileSync(`${path}.new`, text, { mode: 0o600, flush: true });
  renameSync(`${path}.new`, target);
}

const readings = new TextDecoder('utf-8', { fatal: true })
  .decode(readFileSync(path))
  .split(/\r\n?|\n/)
  .map((reading, index) => ({ device, line: index + 1, reading }))
  .filter(({ reading }) => reading.trim() !== '');
mkdirSync(deadLetterFolder, { recursive: true });
const deadLines = new Set(readdirSync(deadLetterFolder).map(Number));

await using user = new PoolUser();
let totals: string | undefined;
/** How many messages the next session sends singly, to find the one that has ended the last session. */
let suspectCount = 0;
while (totals === undefined) {
  const from = existsSync(tokenPath) ? readFileSync(tokenPath, 'utf8') : undefined;
  // A suspect may cost only two more servers. The pool is empty while all servers restart, or are sick.
  const maxDeliveryAttempts = suspectCount > 0 ? 2 : 5;
  const options = { commits: true, from, maxDeliveryAttempts, waitForPool: true, timeoutMs: 60_000 };
  const session = await user.openSession('readings', options);
  const pending = readings.filter(({ line }) => line > Number(session.position ?? 0) && !deadLines.has(line));
  const storeToken = () => writeAtomically(tokenPath, session.save());
  const timer = setInterval(storeToken, 1_000);
  let suspect;
  try {
    for (suspect of pending.slice(0, suspectCount))
      await session.request(JSON.stringify(suspect), { position: suspect.line, timeoutMs });
    suspect = undefined;
    for (const next of pending.slice(suspectCount))
      await session.send(JSON.stringify(next), { position: next.line });
    totals = (await session.request('totals', { timeoutMs })).text();
  } catch (error) {
    const hasGivenUp = error instanceof RSerPoolError && error.code === 'no-element';
    if (!hasGivenUp || pending.length === 0) throw error;
    suspectCount = suspect ? 0 : batchSize;
    if (suspect) {
      writeAtomically(`${deadLetterFolder}/${suspect.line}`, suspect.reading);
      deadLines.add(suspect.line);
    }
  } finally {
    clearInterval(timer);
    storeToken();
  }
  await session.close();
}

console.log(totals);
if (deadLines.size > 0) {
  console.log(`Lines set aside in ${deadLetterFolder}: ${[...deadLines].sort((a, b) => a - b).join(', ')}`);
  process.exitCode = 2;
}
