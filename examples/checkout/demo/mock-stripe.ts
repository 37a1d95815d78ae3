// The part of Stripe's API that the worker uses: create, retrieve and confirm a PaymentIntent.
import { randomBytes } from 'node:crypto';
import { MockApi, type Reply, errorReply, jsonReply } from './mock-api.ts';

interface Intent {
  readonly id: string;
  readonly amount: number;
  readonly payment_method: string | null;
  status: 'requires_confirmation' | 'requires_payment_method' | 'succeeded';
}

export class MockStripe extends MockApi {
  /** The amount of each successful charge, in cents. */
  readonly charges: number[] = [];
  readonly #intents = new Map<string, Intent>();

  protected async execute(route: string, body: string): Promise<Reply> {
    if (route === 'POST /v1/payment_intents') return this.#create(new URLSearchParams(body));
    const id = route.split('/')[3] ?? '';
    const intent = this.#intents.get(id);
    if (intent && route === `GET /v1/payment_intents/${id}`) return jsonReply(200, intent);
    if (intent && route === `POST /v1/payment_intents/${id}/confirm`) return this.#confirm(intent);
    return errorReply(404, 'invalid_request_error', `Not found: ${route}`, 'resource_missing');
  }

  #create(form: URLSearchParams): Reply {
    const intent: Intent = {
      id: `pi_${randomBytes(12).toString('hex')}`,
      amount: Number(form.get('amount')),
      payment_method: form.get('payment_method'),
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
    if (intent.payment_method !== 'pm_card_visa') {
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
