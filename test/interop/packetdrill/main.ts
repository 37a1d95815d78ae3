import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readOptions, refuse } from '../../../scripts/command-line.ts';
import { runScript } from './run-script.ts';

const help = `Runs packetdrill scripts against our SCTP engine, in virtual time: docs/reference/conformance.md.

  node test/interop/packetdrill/main.ts --scripts PATH   a script, or a folder with .pkt files at any depth

Options
  --trace   print each line of a script, and each packet that the engine sends

Differences that the RFCs allow stand in brackets. Not supported: ICMP, I-DATA, NR-SACK, notifications, several paths.
Exit code 1: a script did not pass; 2: wrong options.
`;

const { scripts = '', trace } = readOptions(help, {
  scripts: { type: 'string' },
  trace: { type: 'boolean', default: false },
});
if (!existsSync(scripts)) refuse(`--scripts: expected a file or a folder, got '${scripts}'`);
const files = statSync(scripts).isDirectory()
  ? readdirSync(scripts, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.pkt'))
      .map((name) => join(scripts, name))
  : [scripts];
if (files.length === 0) refuse(`--scripts: no .pkt file in ${scripts}`);

const counts = { passed: 0, failed: 0, unsupported: 0 };
for (const file of files.sort()) {
  const { verdict, why, notes, log } = runScript(readFileSync(file, 'utf8'));
  counts[verdict] += 1;
  if (trace) for (const line of log) console.log(`    ${line}`);
  console.log([verdict, basename(file), why, ...notes.map((note) => `(${note})`)].join('  '));
}
console.log(
  `${counts.passed} of ${files.length} passed, ${counts.failed} failed, ${counts.unsupported} unsupported`,
);
if (counts.passed < files.length) process.exitCode = 1;
