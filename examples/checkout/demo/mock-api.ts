// What both mocks share: outages, and idempotency keys with Stripe's rules.
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

export interface Reply {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: string;
}

export interface MockHooks {
  log(text: string): void;
  /** Is awaited between a charge or a shipment and its reply. */
  delayReply(): Promise<void>;
}

export function jsonReply(status: number, value: unknown): Reply {
  return { status, headers: { 'content-type': 'application/json' }, body: JSON.stringify(value) };
}

export function errorReply(
  status: number,
  type: string,
  message: string,
  code?: string,
  param?: string,
): Reply {
  return jsonReply(status, { error: { type, message, code, param } });
}

export abstract class MockApi {
  /** How many of the next requests get a 503. Those are not executed, and their keys are not stored. */
  failuresLeft = 0;
  /** The first request with each idempotency key. It has no reply while it is in progress. */
  readonly keys = new Map<string, { request: string; reply?: Reply }>();
  protected readonly hooks: MockHooks;

  constructor(hooks: MockHooks) {
    this.hooks = hooks;
  }

  protected abstract execute(route: string, body: string): Promise<Reply>;

  async handle(message: IncomingMessage): Promise<Reply> {
    const route = `${String(message.method)} ${String(message.url)}`;
    const body = await text(message);
    if (this.failuresLeft > 0) {
      this.failuresLeft--;
      this.hooks.log('answered 503');
      return errorReply(503, 'api_error', 'The service is unavailable.');
    }
    const key = message.headers['idempotency-key'];
    if (message.method !== 'POST' || typeof key !== 'string') return this.execute(route, body);

    const request = `${route} ${body}`;
    const first = this.keys.get(key);
    if (first === undefined) {
      this.keys.set(key, { request });
      const reply = await this.execute(route, body);
      this.keys.set(key, { request, reply }); // errors are replayed too, even a 500
      return reply;
    }
    this.hooks.log('recognised a repeated key');
    if (first.request !== request)
      return errorReply(400, 'idempotency_error', 'This key belongs to a different request.');
    if (first.reply === undefined)
      return errorReply(409, 'invalid_request_error', 'This key is in use.', 'idempotency_key_in_use');
    return { ...first.reply, headers: { ...first.reply.headers, 'idempotent-replayed': 'true' } };
  }
}
