// Uploads a file of readings. After a crash, run it again: it continues from the token beside that file.
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { PoolUser, RSerPoolError, type SessionPosition } from 'rserpool';

const [device, path] = process.argv.slice(2);
if (!device || !path) throw new Error('Usage: client.ts DEVICE FILE');
const tokenPath = `${path}.token`;
const deadLetterFolder = `${path}.dead`;
/** The server's `maxMessages`. Only its current batch can make it fail, so the culprit is among that many messages. */
const batchSize = 100;
/** Long enough to wait for the end of an outage. The default gives up after 30 s without a commit. */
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
// A line that has changed since it was set aside gets another chance.
const deadLetters = new Map(
  readdirSync(deadLetterFolder).map((name) => [
    Number(name),
    readFileSync(`${deadLetterFolder}/${name}`, 'utf8'),
  ]),
);
const isDead = ({ line, reading }: { line: number; reading: string }) => deadLetters.get(line) === reading;

/** Binds the token to the lines up to its position, so the file can grow, but not be replaced. */
function source(position: SessionPosition = 0): string {
  return hash('sha256', JSON.stringify(readings.filter(({ line }) => line <= Number(position))));
}

await using user = new PoolUser();
let totals: string | undefined;
/** How many messages the next session sends singly, to find the one that has ended the last session. */
let suspectCount = 0;
while (totals === undefined) {
  const from = existsSync(tokenPath) ? readFileSync(tokenPath, 'utf8') : undefined;
  // A suspect may cost only two more servers. The pool is empty while all servers restart, or are sick.
  const maxDeliveryAttempts = suspectCount > 0 ? 2 : 5;
  const options = { from, source, maxDeliveryAttempts, waitForPool: true, timeoutMs: 60_000 };
  const session = await user.openSession('readings', options);
  const pending = readings.filter((each) => each.line > Number(session.position ?? 0) && !isDead(each));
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
    const hasGivenUp = error instanceof RSerPoolError && error.code === 'gave-up';
    if (!hasGivenUp || pending.length === 0) throw error;
    session.abort(); // the next session sends what this one has not delivered
    suspectCount = suspect ? 0 : batchSize;
    if (suspect) {
      writeAtomically(`${deadLetterFolder}/${suspect.line}`, suspect.reading);
      deadLetters.set(suspect.line, suspect.reading);
    }
  } finally {
    clearInterval(timer);
    storeToken();
  }
  await session.close();
}

console.log(totals);
const deadLines = readings.filter(isDead).map(({ line }) => line);
if (deadLines.length > 0) {
  console.log(`Lines set aside in ${deadLetterFolder}: ${deadLines.join(', ')}`);
  process.exitCode = 2;
}
