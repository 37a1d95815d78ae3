import type { Association, AssociationHandler, Role, TransportPort } from '@rserpool/pool-engine';
import type { PoolHandle } from '@rserpool/wire';
import type { Security } from './security.ts';

/** What the access file must allow the other side of an association. */
export interface Need {
  readonly role: Role;
  readonly pool?: PoolHandle;
}

type Connect = TransportPort['connect'];
type Accept = (association: Association) => AssociationHandler;

const nothing = (): void => undefined;
const deaf: AssociationHandler = { onUp: nothing, onMessage: nothing, onWritable: nothing, onDown: nothing };

/**
 * Enforces the access file at pool elements and pool users (RFC 5355 sections 2.6, 2.7 and 2.9): before an association carries anything,
 * and again whenever the file changes. Registrars judge each request instead.
 * @internal
 */
export class PeerGuard {
  /** Associations that were denied. */
  deniedCount = 0;
  readonly #security: Security;
  readonly #admitted = new Map<Association, Need>();

  constructor(security: Security) {
    this.#security = security;
    security.on('change', () => {
      for (const [association, need] of this.#admitted) this.#admit(association, need);
    });
  }

  acceptor(need: Need | undefined, accept: Accept): Accept {
    if (need === undefined || this.#security.rules === undefined) return accept;
    return (association) =>
      this.#admit(association, need) ? this.#handler(accept(association), () => association, need) : deaf;
  }

  connector(need: Need | undefined, connect: Connect): Connect {
    const { rules, tls } = this.#security;
    // With pre-shared keys a server has no name: it proves only that it knows the client's key.
    if (need === undefined || rules === undefined || tls?.client?.pskCallback !== undefined) return connect;
    return (remote, handler) => {
      const association: Association = connect(
        remote,
        this.#handler(handler, () => association, need),
      );
      return association;
    };
  }

  #admit(association: Association, need: Need): boolean {
    const denial = this.#security.rules?.denial(association, need.role, need.pool);
    if (denial === undefined) {
      this.#admitted.set(association, need);
      return true;
    }
    this.deniedCount++;
    association.deny?.(denial);
    association.abort(); // on any transport
    return false;
  }

  #handler(handler: AssociationHandler, association: () => Association, need: Need): AssociationHandler {
    return {
      onUp: () => {
        if (this.#admit(association(), need)) handler.onUp();
      },
      onConnectRefused: () => handler.onConnectRefused?.(),
      onMessage: (message) => handler.onMessage(message),
      onWritable: () => handler.onWritable(),
      onProgress: (direction) => handler.onProgress?.(direction),
      onEndPending: () => handler.onEndPending?.(),
      onDown: (reason, undelivered) => {
        this.#admitted.delete(association());
        handler.onDown(reason, undelivered);
      },
    };
  }
}
