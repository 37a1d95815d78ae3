import type { Mutation } from './mutation.ts';

/** Each takes away one of the rules that keep a client served during partial partitions. */
export const partitionMutations: readonly Mutation[] = [
  {
    name: 'other-registrars-not-asked',
    broken: 'a client believes its home registrar, even if no server on its list works',
    file: 'pool-user/other-registrars.ts',
    from: '    if (registrars.size === 0 ||',
    to: '    if (registrars.size >= 0 ||',
  },
  {
    name: 'sessions-are-no-last-resort',
    broken: 'a new session does not try the server of an open one, once the registrars have lost it',
    file: 'session/plain/session-engine.ts',
    from: '    this.#onDisconnected = this.#search.noteConnection(connection);\n',
    to: '',
  },
  {
    name: 'links-are-no-last-resort',
    broken: 'calls leave a server that answers, once the registrars have lost it',
    package: 'rpc-engine',
    file: 'client/server-links.ts',
    from: '      this.#noteConnection(link);\n',
    to: '',
  },
  {
    name: 'lost-counts-as-withdrawn',
    broken: "a registrar takes every deletion by a peer for the server's own wish",
    file: 'registrar/enrp/handle-update.ts',
    from: 'message.isLost === true',
    to: 'false',
  },
  {
    name: 'no-backups',
    broken: 'one silent server uses up the whole time for opening a session',
    file: 'session/search/element-search.ts',
    from: '    if (limitMs !== Infinity) {',
    to: '    if (limitMs < 0) {',
  },
  {
    name: 'rejection-is-final',
    broken: 'a server that was accepted before stays out of its pool after one rejection',
    file: 'pool-element/registration.ts',
    from: "    if (!wasAccepted && (remedy === 'application'",
    to: "    if ((remedy === 'application'",
  },
];
