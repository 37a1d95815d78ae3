import { Socket } from 'node:dgram';
import { readSync } from 'node:fs';

/*
 * Imported into the processes of the demo, which then obey names of signals on standard input, on every system. SIGUSR2
 * takes them off the network, and back. To pull a real cable would take the rights of root. Only datagrams are lost,
 * which are all that SCTP in UDP needs.
 */
let isUnplugged = false;

// Paused, so that the command does not miss its end.
process.stdin.on('data', (data: Buffer) => obey(data.toString())).pause();

function obey(signals: string): void {
  let hangs = false;
  for (const signal of signals.trim().split('\n')) {
    if (signal === 'SIGUSR2') isUnplugged = !isUnplugged;
    if (signal === 'SIGTERM' || signal === 'SIGALRM') process.emit(signal);
    hangs = signal === 'SIGSTOP';
  }
  if (hangs) obey(blockUntilInput());
}

/** Stops the event loop, as SIGSTOP would. @returns nothing if the demo has gone */
function blockUntilInput(): string {
  const buffer = Buffer.alloc(1024);
  for (;;) {
    try {
      return buffer.toString('utf8', 0, readSync(0, buffer));
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'EAGAIN')) return '';
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    }
  }
}

/** @param act does what the method does now, or something else */
function replaceMethod(
  name: 'emit' | 'send',
  act: (now: () => unknown, given: readonly unknown[]) => unknown,
): void {
  const method = Reflect.get(Socket.prototype, name) as (...given: unknown[]) => unknown;
  Reflect.set(Socket.prototype, name, function (this: Socket, ...given: unknown[]): unknown {
    return act(() => Reflect.apply(method, this, given), given);
  });
}

replaceMethod('emit', (emit, [name]) => (isUnplugged && name === 'message' ? true : emit()));
replaceMethod('send', (send, datagram) => {
  if (!isUnplugged) return send();
  const onSent = datagram.at(-1);
  if (typeof onSent === 'function') setImmediate(() => void Reflect.apply(onSent, undefined, [null, 0]));
  return undefined;
});
