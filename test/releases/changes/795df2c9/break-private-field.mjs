// `instanceof` now matches a step's error, whose copy has no #private fields. The remedies are a public field or getter, or a test of `code`.
import { CallError } from 'rserpool';
import { testPool } from 'rserpool/testing';

class Private extends CallError {
  #reason = 'expired';

  advice() {
    return this.#reason;
  }
}

class Public extends CallError {
  reason = 'expired';

  advice() {
    return this.reason;
  }
}

class Shop {
  async pay(field, call) {
    const Declined = { private: Private, public: Public }[field];
    try {
      await call.step('charge', () => Promise.reject(new Declined('declined', 'no')));
    } catch (error) {
      return error instanceof Declined ? error.advice() : 'fallback';
    }
  }
}

const client = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };
const pool = await testPool(Shop, { strict: true, methods: ['pay'], log() {}, client });
for (const field of ['private', 'public'])
  console.log(
    field,
    await pool
      .session()
      .pay(field)
      .catch((error) => `failed, unfinished: ${error.unfinished}`),
  );
await pool.close();
