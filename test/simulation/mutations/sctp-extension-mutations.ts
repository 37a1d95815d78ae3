import type { Mutation } from './mutation.ts';

/** Abandoned messages (RFC 3758), and stream resets (RFC 6525). */
export const sctpExtensionMutations: readonly Mutation[] = [
  {
    name: 'given-up-without-its-end',
    broken: 'a message that is given up has no TSN for the end that was never sent',
    file: 'association/transmitter.ts',
    from: '    if (message.cutBytes < message.data.length) this.#addEnd(message, path);\n',
    to: '',
  },
  {
    name: 'forward-tsn-without-streams',
    broken: 'FORWARD TSN does not say in which streams a message is skipped',
    file: 'extensions/partial-reliability.ts',
    from: '      if (!unordered) streams.set(streamId, streamSequence);\n',
    to: '',
  },
  {
    name: 'forward-tsn-sent-once',
    broken: 'a FORWARD TSN that is lost is not sent again',
    file: 'extensions/partial-reliability.ts',
    from: '    if (isNews || block.host.nowMs() >= this.#answerDueMs) {\n',
    to: '    if (isNews) {\n',
  },
  {
    name: 'fragments-outlive-their-message',
    broken: 'the receiver keeps fragments of a message that was given up',
    file: 'association/receiver.ts',
    from: '    this.received.skipTo(tsn);\n    this.#dropUpTo(tsn);\n',
    to: '    this.received.skipTo(tsn);\n',
  },
  {
    name: 'reset-forgotten-by-the-receiver',
    broken: 'the receiver of a stream reset goes on counting',
    file: 'extensions/stream-reset.ts',
    from: '    this.#extended.transfer.receiver.streams.reset(streamIds);\n',
    to: '',
  },
  {
    name: 'reset-holds-nothing-back',
    broken: 'new messages are sent while a stream reset is on its way',
    file: 'extensions/stream-reset.ts',
    from: '    this.#extended.transfer.transmitter.queue.hold(); // nothing new until the peer has reset them\n',
    to: '',
  },
];
