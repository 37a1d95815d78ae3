// What all layers outside the engines use. Larger parts have entries of their own, so that a program loads only those that it needs.
export { AsyncContext } from './async-context.ts';
export { beginsEpisode } from './episodes.ts';
export { EventDispatcher } from './event-dispatcher.ts';
export { Inbox } from './inbox.ts';
export { IncomingQueue } from './incoming-queue.ts';
export type { GateVerdict } from './incoming-queue.ts';
export { LateSends } from './late-sends.ts';
export { eventLoopMeter, processorMeter } from './load-meters.ts';
export { messageOf } from './message-of.ts';
export { onAbort } from './on-abort.ts';
export { parseJson } from './parse-json.ts';
export { maxTimerMs } from './reader-timeout.ts';
export * from './real-time.ts';
export { emitWarning, printToConsole } from './standard-error.ts';
