import { closeSync, openSync } from 'node:fs';

/** Whether this process has a terminal, wherever its standard streams lead. False once that terminal is closed. */
export function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}
