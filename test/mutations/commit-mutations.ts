import type { Mutation } from './mutation.ts';

const engine = 'session/commits/commit-session-engine.ts';
const failures = 'session/commits/commit-failures.ts';
const link = 'session/commits/commit-link.ts';
const log = 'session/commits/commit-log.ts';
const server = 'session/commits/served-commit-session.ts';

/** Of `core/src/session/commits`. */
export const commitMutations: readonly Mutation[] = [
  {
    name: 'cookie-before-reply',
    broken: "a commit's count and cookie apply before its reply has arrived",
    file: link,
    from: '(notice.hasReply && reply === undefined)',
    to: '(notice.hasReply && !notice.hasCookie && reply === undefined)',
  },
  {
    name: 'cookie-of-partial-commit',
    broken: 'a commit whose reply is cut off by a failover still counts',
    file: link,
    from: '  onDown(reason: DownReason): void {\n',
    to: '  onDown(reason: DownReason): void {\n    if (this.#partial?.cookie) this.#owner.onCommit({ ...this.#partial.notice, ...this.#partial });\n',
  },
  {
    name: 'commits-after-leaving',
    broken: 'a server that the client has left can still commit',
    file: link,
    from: '    this.#ignoreRest(end);\n    this.association.abort();',
    to: '    this.#options.host.setTimer(20, () => { this.#ignoreRest(end); this.association.abort(); });',
  },
  {
    name: 'commits-ignored-in-drain',
    broken: 'commits no longer count once a server has begun to close',
    file: link,
    from: "if (status === 'closing') {",
    to: 'if (false) {',
  },
  {
    name: 'log-not-rewound',
    broken: 'the next server does not get what the last one was sent',
    file: engine,
    from: '    this.#log.rewind();\n',
    to: '',
  },
  {
    name: 'log-rewound-out-of-order',
    broken: 'waiting messages overtake the resent ones',
    file: log,
    from: 'this.#unsent.prepend(',
    to: '((resent) => resent.forEach((message) => this.#unsent.append(message)))(',
  },
  {
    name: 'no-end-of-messages',
    broken: "a closing client does not end the server's loop",
    file: engine,
    from: 'link?.endMessages();',
    to: 'void link;',
  },
  {
    name: 'early-end-of-messages',
    broken: "a closing client ends the server's loop before it has sent everything",
    file: engine,
    from: 'if (this.#log.sentCount === this.#log.length) ',
    to: '',
  },
  {
    name: 'close-skips-commits',
    broken: 'a close waits only until everything is sent',
    file: engine,
    from: 'if (this.#log.length === 0) this.#completeClose',
    to: 'if (this.#log.length === this.#log.sentCount) this.#completeClose',
  },
  {
    name: 'withdrawal-without-leaving',
    broken: 'the client stays at a server that has a withdrawn request',
    file: log,
    from: 'Math.min(this.#countBeforeWithdrawn, position)',
    to: 'Infinity',
  },
  {
    name: 'withdrawn-request-in-batch',
    broken: 'a batch that includes a withdrawn request is applied',
    file: engine,
    from: 'if (count > this.#log.countBeforeWithdrawn)',
    to: 'if (false)',
  },
  {
    name: 'withdrawn-request-sent',
    broken: 'a request that is withdrawn while it waits is sent anyway',
    file: log,
    from: 'this.#unsent.remove(message);',
    to: 'void message;',
  },
  {
    name: 'log-without-message-limit',
    broken: 'maxQueuedMessages is ignored',
    file: log,
    from: 'this.length >= maxQueuedMessages',
    to: 'false',
  },
  {
    name: 'log-without-byte-limit',
    broken: 'maxQueuedBytes is ignored',
    file: log,
    from: 'memoryBytes >= maxQueuedBytes',
    to: 'false',
  },
  {
    name: 'sender-not-woken',
    broken: 'a sender is not told that the log has room again',
    file: engine,
    from: '    this.#handler.onWritable();\n',
    to: '',
  },
  {
    name: 'sent-not-undelivered',
    broken: 'undelivered lacks the messages that the last server was sent',
    file: log,
    from: '    this.rewind();\n',
    to: '',
  },
  {
    name: 'batched-request-unresolved',
    broken: 'a request in the middle of a batch never resolves',
    file: engine,
    from: 'request?.onReply(emptyReply());',
    to: 'void request;',
  },
  {
    name: 'poison-retried-forever',
    broken: 'maxDeliveryAttempts is ignored',
    file: failures,
    from: 'return ++this.#count;',
    to: 'return 0;',
  },
  {
    name: 'drain-counts-as-failure',
    broken: 'a drain counts towards maxDeliveryAttempts',
    file: failures,
    from: "reason: 'closed', isFailure: false",
    to: "reason: 'closed', isFailure: true",
  },
  {
    name: 'committed-state-not-restored',
    broken: 'the next server starts without the state',
    file: server,
    from: 'this.#handler.onState(opened.state, opened.origin);',
    to: 'this.#handler.onNewSession();',
  },
  {
    name: 'last-batch-dropped',
    broken: 'a commit after the end of the messages is dropped',
    file: server,
    from: "if (this.hasEnded) return 'ended';",
    to: "if (this.#state !== 'open') return 'ended';",
  },
];
