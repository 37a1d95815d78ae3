import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readTextSync, splitLines } from '@rserpool/runtime/text';
import { keptTrace, parseConversation, runConversation } from '@rserpool/virtual-network';
import type { Conversation, ConversationResult } from '@rserpool/virtual-network';
import { readOptions } from './command-line.ts';

const folder = fileURLToPath(new URL('../packages/virtual-network/conversations/', import.meta.url));
const help = `Runs every conversation in packages/virtual-network/conversations and keeps its trace in the same folder.

  node scripts/conversations.ts           writes the traces
  node scripts/conversations.ts --check   writes nothing; fails where a trace differs

Examples
  npm run conversations                      with the sources as they are
  npm run conversations -- --check

With "node -C @rserpool/source" it runs the sources, else what was built. One conversation: "rserpool world FILE --trace".
Exit code 1: something does not hold, or a trace differs; 2: wrong options.
`;

const { check } = readOptions(help, { check: { type: 'boolean', default: false } });
const files = readdirSync(folder).sort();
const worlds = files.filter((file) => file.endsWith('.world'));
const stray = files.filter((file) => file.endsWith('.trace') && !files.includes(worldOf(file)));
let problems = 0;

for (const world of worlds) {
  const [conversation, result] = run(readTextSync(join(folder, world)), world);
  keep(join(folder, `${basename(world, '.world')}.trace`), keptTrace(conversation, result));
}
for (const trace of stray) {
  if (check) complain(`${trace} belongs to no conversation`);
  else rmSync(join(folder, trace));
}
console.log(`${worlds.length} conversations${problems === 0 ? ', all hold' : `, ${problems} problems`}`);
if (problems > 0) process.exitCode = 1;

function run(text: string, name: string): [Conversation, ConversationResult] {
  const conversation = parseConversation(splitLines(text), name);
  const result = runConversation(conversation);
  for (const { line, text: step, found } of result.failures) {
    complain(`${name}:${line}: does not hold: ${step}: ${found}`);
  }
  return [conversation, result];
}

function keep(path: string, text: string): void {
  const kept = existsSync(path) ? readFileSync(path, 'utf8') : undefined;
  if (!check) writeFileSync(path, text);
  else if (kept !== text) complain(`${basename(path)} differs: look at it, then run "npm run conversations"`);
}

function worldOf(trace: string): string {
  return `${basename(trace, '.trace')}.world`;
}

function complain(problem: string): void {
  problems++;
  console.error(problem);
}
