import type { ServedCall } from '@rserpool/rpc-engine';
import type { PoolWorld } from '@rserpool/virtual-network';

/** What servers have really done with the calls of a world. Each call has a token of its own, since many have the same input. */
export class CallLedger {
  readonly world: PoolWorld;
  readonly #keys = new Map<string, string>();
  readonly #tokens = new Map<string, string>();
  readonly #done = new Set<string>();
  readonly #notDone = new Set<string>();

  constructor(world: PoolWorld) {
    this.world = world;
  }

  /** A server runs a call. @param once no other server may have done so */
  begin({ method, meta, key }: ServedCall, once: boolean): void {
    const token = meta['token'] ?? '';
    const known = this.#keys.get(token);
    if (once && known !== undefined) this.world.violation('once-is-once', `${method} ${token} ran twice`);
    const sameKey = this.#tokens.get(key);
    if ((known ?? key) !== key || (sameKey ?? token) !== token)
      this.world.violation('calls-have-keys', `call ${token} has the key of ${sameKey ?? 'none'}`);
    this.#keys.set(token, key);
    this.#tokens.set(key, token);
  }

  /** A handler has returned, whether or not anybody heard of it. */
  end(token = ''): void {
    this.#done.add(token);
    this.#check(token);
  }

  /** A caller was told what became of a call that belongs to no state. */
  told(token: string, isDone: boolean): void {
    if (isDone && !this.#done.has(token)) this.world.violation('callers-know', `${token} was never done`);
    if (!isDone) this.#notDone.add(token);
    this.#check(token);
  }

  #check(token: string): void {
    if (this.#done.has(token) && this.#notDone.has(token))
      this.world.violation('callers-know', `${token} was done, and its caller heard that it was not`);
  }
}
