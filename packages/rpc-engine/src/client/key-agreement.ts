import type { Host } from '@rserpool/pool-engine';
import { serverName } from '@rserpool/wire';
import type { ServerLink } from './server-link.ts';

/** Warns when two servers of a pool cannot open each other's session state. Otherwise that would show only in a failover. */
export class KeyAgreement {
  readonly #host: Host;
  #hasWarned = false;

  constructor(host: Host) {
    this.#host = host;
  }

  /** @param link its server has just named its keys */
  check(link: ServerLink, others: Iterable<ServerLink>): void {
    if (this.#hasWarned || keysOf(link).length === 0) return;
    for (const other of others) {
      if (keysOf(other).length === 0 || (canMove(link, other) && canMove(other, link))) continue;
      this.#hasWarned = true;
      this.#host.log('warn', 'state keys differ', {
        text: `servers ${nameOf(link)} and ${nameOf(other)} have different state keys, so sessions cannot fail over between them. Give all servers of the pool the same RSERPOOL_KEY or credential.`,
      });
      return;
    }
  }
}

function keysOf({ welcome }: ServerLink): readonly string[] {
  return welcome?.keys ?? [];
}

function canMove(from: ServerLink, to: ServerLink): boolean {
  const [sealingKey = ''] = keysOf(from);
  return keysOf(to).includes(sealingKey);
}

function nameOf({ element, welcome }: ServerLink): string {
  return serverName(element.elementId, welcome?.hostName);
}
