import type { IncomingMessage, ServerResponse } from 'node:http';
import { maxTimerMs } from '@rserpool/runtime';
import { sendQueueOf } from './send-queue.ts';

/** How long a body may stand still, as in nginx. */
const defaultMs = 60_000;

export interface BodyLimits {
  /** How long the connection to a server may be silent before the response begins. */
  readonly timeoutMs: number;
  /** How long a body may stand still; 0 for no limit. By default, a server may pause in a response of unknown length. */
  readonly bodyTimeoutMs?: number | undefined;
}

export function isEventStream({ headers }: IncomingMessage): boolean {
  return /^text\/event-stream/i.test(headers['content-type'] ?? '');
}

/** Calls `onStalled` if a response that has begun stands still, because the client does not read or the server does not send. */
export function watchResponse(
  { timeoutMs, bodyTimeoutMs }: BodyLimits,
  answer: IncomingMessage,
  response: ServerResponse,
  onStalled: (side: 'client' | 'server', limitMs: number) => void,
): void {
  const limitMs = Math.min(maxTimerMs, bodyTimeoutMs ?? Math.max(defaultMs, timeoutMs));
  if (limitMs === 0 || response.writableFinished) return;
  const { req: request } = response;
  /** The client's send queue after half of the limit; undefined once the body has moved or ended. */
  let halfwayQueue: Promise<string> | undefined;
  const halfway = setTimeout(() => {
    halfwayQueue = response.writableLength > 0 ? sendQueueOf(request.socket) : Promise.resolve('');
  }, limitMs / 2);
  const judgeClient = async (earlier: Promise<string> | undefined): Promise<void> => {
    const isReading = (await earlier) !== (await sendQueueOf(request.socket));
    if (earlier !== halfwayQueue) return;
    if (isReading) onProgress();
    else onStalled('client', limitMs);
  };
  const timer = setTimeout(() => {
    // Watches and followed logs have no length, and nothing tells their silence from a stall.
    const isStream =
      isEventStream(answer) ||
      (bodyTimeoutMs === undefined && answer.headers['content-length'] === undefined);
    if (response.writableLength > 0) void judgeClient(halfwayQueue);
    else if (!isStream) onStalled(request.complete || request.isPaused() ? 'server' : 'client', limitMs);
  }, limitMs);
  const onProgress = (): void => {
    halfwayQueue = undefined;
    halfway.refresh(); // it also starts a timer again that has fired
    timer.refresh();
  };
  answer.on('data', onProgress);
  if (!request.complete) request.on('data', onProgress);
  response.on('drain', onProgress).on('close', () => {
    halfwayQueue = undefined;
    clearTimeout(halfway);
    clearTimeout(timer);
  });
}
