// The part of Stripe's API that the worker uses: create, retrieve and confirm a PaymentIntent.
import { randomBytes } from 'node:crypto';
import { MockApi, type Reply, errorReply, jsonReply } from './mock-api.ts';

interface Intent {
  readonly id: string;
  readonly amount: number;
  readonly payment_method: string;
  status: 'requires_confirmation' | 'requires_payment_method' | 'succeeded';
}

/** A 500 for the next request whose method and path match. Like any result, it is stored under the request's idempotency key. */
interface InternalError {
  readonly route: RegExp;
  /** Stripe does not say whether a request that got a 500 has had its effect. */
  readonly when: 'before its effect' | 'after its effect';
}

const testCards = ['pm_card_visa', 'pm_card_chargeDeclined'];

export class MockStripe extends MockApi {
  /** The amount of each successful charge, in cents. */
  readonly charges: number[] = [];
  /** A real payment method without a Customer works only once. A test card works again, unless it is entered here. */
  readonly usedPaymentMethods = new Set<string>();
  nextInternalError: InternalError | undefined;
  readonly #intents = new Map<string, Intent>();

  protected async execute(route: string, body: string): Promise<Reply> {
    const error = this.nextInternalError;
    if (!error?.route.test(route)) return this.#dispatch(route, body);
    this.nextInternalError = undefined;
    if (error.when === 'after its effect') await this.#dispatch(route, body);
    this.hooks.log('answered 500');
    return errorReply(500, 'api_error', 'An internal error has occurred.');
  }

  async #dispatch(route: string, body: string): Promise<Reply> {
    if (route === 'POST /v1/payment_intents') return this.#create(new URLSearchParams(body));
    const id = route.split('/')[3] ?? '';
    const intent = this.#intents.get(id);
    if (intent && route === `GET /v1/payment_intents/${id}`) return jsonReply(200, intent);
    if (intent && route === `POST /v1/payment_intents/${id}/confirm`) return this.#confirm(intent);
    return errorReply(404, 'invalid_request_error', `Not found: ${route}`, 'resource_missing');
  }

  /** An unusable payment method is an invalid request, not a decline. */
  #rejectIfUnusable(paymentMethod: string): Reply | undefined {
    const type = 'invalid_request_error';
    if (!testCards.includes(paymentMethod))
      return errorReply(400, type, 'No such PaymentMethod.', 'resource_missing', 'payment_method');
    if (this.usedPaymentMethods.has(paymentMethod))
      return errorReply(400, type, 'This PaymentMethod was previously used.');
    return undefined;
  }

  #create(form: URLSearchParams): Reply {
    const paymentMethod = form.get('payment_method') ?? '';
    const rejection = this.#rejectIfUnusable(paymentMethod);
    if (rejection) return rejection;
    const intent: Intent = {
      id: `pi_${randomBytes(12).toString('hex')}`,
      amount: Number(form.get('amount')),
      payment_method: paymentMethod,
      status: 'requires_confirmation',
    };
    this.#intents.set(intent.id, intent);
    return jsonReply(200, intent);
  }

  async #confirm(intent: Intent): Promise<Reply> {
    if (intent.status !== 'requires_confirmation')
      return errorReply(
        400,
        'invalid_request_error',
        'Already confirmed.',
        'payment_intent_unexpected_state',
      );
    const rejection = this.#rejectIfUnusable(intent.payment_method);
    if (rejection) return rejection;
    if (intent.payment_method === 'pm_card_chargeDeclined') {
      intent.status = 'requires_payment_method';
      this.hooks.log('declined the card');
      return errorReply(402, 'card_error', 'The card is declined.', 'card_declined');
    }
    intent.status = 'succeeded';
    this.charges.push(intent.amount);
    this.hooks.log(`charged €${(intent.amount / 100).toFixed(2)}`);
    await this.hooks.delayReply();
    return jsonReply(200, intent);
  }
}
