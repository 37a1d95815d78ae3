// The classes of the errors in files/outcome-tokens.json. Their names and members must not change.
import { inspect } from 'node:util';
import type { CallError } from 'rserpool/rpc';

/** Each call gives new classes, as another process has them. */
// oxlint-disable-next-line typescript/explicit-module-boundary-types -- its classes are local
export function errorClasses(Base: new (code: string, message: string) => CallError) {
  class ShopError extends Base {
    static refundable = false;
    readonly cents = 5;
    readonly #token = 'secret';
    get token(): string {
      return this.#token;
    }
    needsRefund(): boolean {
      return false;
    }
  }
  class Captured extends ShopError {
    static override refundable = true;
    override needsRefund(): boolean {
      return true;
    }
  }
  class Redacting extends ShopError {
    readonly card = 'secret';
    toJSON(): object {
      return { cents: this.cents, card: '***' };
    }
    [inspect.custom](): string {
      return 'redacted';
    }
  }
  class Private extends ShopError {
    readonly card = 'secret';
    readonly #last = 42;
    toJSON(): object {
      return { last: this.#last };
    }
  }
  return { ShopError, Captured, Redacting, Private };
}
