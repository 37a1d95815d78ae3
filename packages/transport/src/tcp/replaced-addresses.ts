import { isLoopback } from '@rserpool/pool-engine';
import { machine } from '@rserpool/sctp/internal';
import type { TcpAssociation } from './tcp-association.ts';

/**
 * Ends the connections that this process has opened from an address that was replaced since. No packet can tell either side, so only their
 * heartbeats would, and meanwhile a server would be registered with its old address. A connection whose address is merely gone is left to its
 * heartbeats, because the address may return.
 */
export class ReplacedAddresses {
  /** With the machine's addresses at the time that each was opened. */
  readonly #associations = new Map<TcpAssociation, readonly string[]>();
  #stopWatching: (() => void) | undefined;

  add(association: TcpAssociation): void {
    if (association.remote.addresses.every(isLoopback)) return;
    this.#associations.set(association, machine.addresses);
    this.#stopWatching ??= machine.watch(() => this.#onChange());
  }

  delete(association: TcpAssociation): void {
    this.#associations.delete(association);
    if (this.#associations.size > 0) return;
    this.#stopWatching?.();
    this.#stopWatching = undefined;
  }

  /** @returns false to look again in a second: a new address may get its route later */
  #onChange(): boolean {
    let isSettled = true;
    for (const [association, before] of [...this.#associations]) {
      const [local = ''] = association.local.addresses;
      if (association.isOpening || !before.includes(local) || machine.has(local)) continue;
      const source = machine.sourceTo(association.remote.addresses[0] ?? '');
      if (source === undefined || before.includes(source)) isSettled = false;
      else association.fail('lost', `the local address ${local} was replaced by ${source}`);
    }
    return isSettled;
  }
}
