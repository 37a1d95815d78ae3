import type { Mutation } from './mutation.ts';

/** Of `rpc-engine`: each takes out one of the rules that `client/server-links.ts` states for a quiet client. */
export const pauseMutations: readonly Mutation[] = [
  {
    name: 'idle-links-stay-open',
    broken: 'a client without calls keeps all its connections',
    file: 'client/server-links.ts',
    from: 'if (this.#untilQuietMs <= 0) this.#retireIdle();',
    to: '',
  },
  {
    name: 'links-close-between-calls',
    broken: 'a client closes connections although it keeps calling',
    file: 'client/server-links.ts',
    from: 'if (this.#untilQuietMs <= 0) this.#retireIdle();',
    to: 'this.#retireIdle();',
  },
  {
    name: 'links-close-under-calls',
    broken: 'a client closes the connection of a long call',
    file: 'client/server-links.ts',
    from: 'link.isReady && link.sessions.size === 0 &&',
    to: 'link.isReady &&',
  },
  {
    name: 'standby-takes-the-first-call',
    broken: 'the first call after a pause trusts the connection that has stayed open',
    file: 'client/server-links.ts',
    from: 'if (home.takesSessions) return home;',
    to: 'if (home.leftFor === undefined) return home;',
  },
  {
    name: 'standby-is-not-replaced',
    broken:
      'a quiet client misses a key rotation, because it looks for no other server when its standby leaves',
    file: 'client/key-renewal.ts',
    from: 'if (this.#sessions.length > 0) this.#enter(',
    to: 'if (this.#links.usable.size > 0) this.#enter(',
  },
  {
    name: 'return-counts-as-failover',
    broken: 'a session that returns to its server after a pause reports a failover',
    file: 'client/server-search.ts',
    from: 'if (link.isRetired && link.element.elementId === to.elementId) return;',
    to: '',
  },
];
