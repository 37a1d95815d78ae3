import { performance, setImmediate } from '@rserpool/runtime';

let turn = 0;
let isCounting = false;

/** The number of this turn of the event loop, which lasts from an incoming event to the end of everything that it caused. */
export function currentTurn(): number {
  if (!isCounting) {
    isCounting = true;
    setImmediate(() => {
      isCounting = false;
      turn += 1;
    });
  }
  return turn;
}

/** @param earlier a result of {@link currentTurn} */
export function isCurrentTurn(earlier: number): boolean {
  return earlier === turn;
}

/** Time in one turn of the event loop in which all TCP associations together process messages; the rest is for timers and other sockets. */
const maxTurnMs = 10;
/** Reading the clock for each message would cost more than some messages. */
const messagesPerClockRead = 16;

let measuredTurn = -1;
let startMs = 0;
let messages = 0;
/** Associations with more messages to process, in the order in which they may continue. */
const waiting = new Set<() => void>();

/** Whether an association that has more messages must wait for its turn. Call it before each message. */
export function mustWait(): boolean {
  messages += 1;
  if (messages % messagesPerClockRead !== 0) return false;
  if (measuredTurn === currentTurn()) return performance.now() - startMs >= maxTurnMs;
  startMeasuring();
  return false;
}

/** @param resume called once, when it is the association's turn */
export function waitForTurn(resume: () => void): void {
  if (waiting.size === 0) setImmediate(serveWaiting);
  waiting.add(resume);
}

function startMeasuring(): void {
  measuredTurn = currentTurn();
  startMs = performance.now();
}

function serveWaiting(): void {
  startMeasuring();
  try {
    for (const resume of waiting) {
      waiting.delete(resume);
      resume();
      if (performance.now() - startMs >= maxTurnMs) break;
    }
  } finally {
    // Also after a handler has thrown, because nothing else schedules a queue that is not empty.
    if (waiting.size > 0) setImmediate(serveWaiting);
  }
}
