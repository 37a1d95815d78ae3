// `nohup` makes a program ignore SIGHUP, but Node resets that before any script runs. So commands recognize nohup by its other effects.
import { addAbortListener } from 'node:events';
import { fstatSync } from 'node:fs';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { isatty } from 'node:tty';
import { hasControllingTerminal } from './controlling-terminal.ts';

/** When one SIGHUP reaches a whole pipeline, the end of the input can be seen just before the signal. */
const signalLagMs = 100;
const ending = 'received SIGHUP, so the run and its jobs end';

/**
 * True if the process belongs to a terminal, but no standard stream is one. Ask at the start, while the terminal still exists.
 * A process that has no terminal to lose gets SIGHUP only from a program that wants to stop it, so there the shell must have named nohup.
 */
export function isUnderNohup(): boolean {
  const redirected = process.platform === 'linux' ? [0, 1, 2] : [1, 2]; // BSD's nohup leaves standard input alone
  if (redirected.some((fd) => isatty(fd))) return false;
  return hasControllingTerminal() || basename(process.env['_'] ?? '') === 'nohup';
}

export function respectNohup(): void {
  if (isUnderNohup()) process.on('SIGHUP', () => undefined);
}

/**
 * Lets a run under nohup survive SIGHUP. Any other run says why it ends.
 * @param outputClosed fires when nobody reads standard output any more
 */
export function handleHangUp(outputClosed: AbortSignal): void {
  if (process.platform === 'win32') return; // it ends the process with its console anyway
  if (!isUnderNohup()) {
    process.once('SIGHUP', () => {
      tell(`${ending}. To keep a run going without its terminal, start it with nohup`);
      // Raised again, so that the parent sees the usual status, and the handler for Slurm gives its machines back.
      process.kill(process.pid, 'SIGHUP');
    });
    return;
  }
  // In a pipeline, nohup does not protect the programs before and after the run.
  const isReadingPipe = watchInputPipe();
  respectNohup();
  process.once('SIGHUP', () => {
    if (isReadingPipe())
      tell(
        'received SIGHUP; the run continues, but its input is incomplete unless the program that writes it also runs under nohup',
      );
    addAbortListener(outputClosed, () => {
      tell(`${ending}. The program that read its output has ended; redirect the output to a file instead`);
      process.exit(128 + constants.signals.SIGHUP);
    });
  });
}

/** Only on Linux: `process.stdin` makes the pipe non-blocking, which elsewhere also affects readers of /dev/stdin. */
function watchInputPipe(): () => boolean {
  if (process.platform !== 'linux' || !fstatSync(0).isFIFO()) return () => false;
  let endedAtMs = Infinity;
  process.stdin.once('end', () => (endedAtMs = performance.now()));
  return () => process.stdin.readableDidRead && performance.now() < endedAtMs + signalLagMs;
}

function tell(text: string): void {
  console.error(`rserpool: ${text}`); // it ignores write errors, and the terminal may be gone
}
