// BatchMode reaches neither a jump host nor a wrapper, and an ssh that only lacks its terminal tries empty passwords, which locks accounts.
// So ssh gets a program for its questions that ends the whole login.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { usableTmpdir } from '@rserpool/jobs';
import { hasControllingTerminal } from './controlling-terminal.ts';

let program: string | undefined;

/** For an ssh in a session of its own. @returns its variables, or undefined if it would not ask at a terminal anyway */
export function muteVariables(): NodeJS.ProcessEnv | undefined {
  // Before version 8.4, ssh calls the program only with a display. It forwards none with this name.
  const { DISPLAY = '!', SSH_ASKPASS_REQUIRE } = process.env;
  if (SSH_ASKPASS_REQUIRE === 'force' || !hasControllingTerminal()) return undefined;
  try {
    return { SSH_ASKPASS: (program ??= newProgram()), SSH_ASKPASS_REQUIRE: 'force', DISPLAY };
  } catch {
    return undefined;
  }
}

function newProgram(): string {
  const folder = mkdtempSync(join(usableTmpdir(), 'rserpool-askpass-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'end-login'), '#!/bin/sh\nkill -KILL 0\n', { mode: 0o700 });
  return join(folder, 'end-login');
}
