import type { Mutation } from './mutation.ts';

/** Each makes an association slow on a long or changing path, although it still delivers everything. */
export const sctpPaceMutations: readonly Mutation[] = [
  {
    name: 'backoff-halved-without-measurement',
    broken: 'any acknowledgement takes back half of a backoff',
    file: 'association/retransmission-timeout.ts',
    from: 'Math.max(this.#timeoutMs, this.#neededMs(parameters));',
    to: 'Math.max(this.#timeoutMs / 2, this.#computed(parameters));',
  },
  {
    name: 'timeout-capped-below-round-trip',
    broken: 'RTO.Max holds even if the round trip is longer',
    file: 'association/retransmission-timeout.ts',
    from: '+ sackDelayMs, longestMs);',
    to: '+ sackDelayMs, rtoMaxMs);',
  },
  {
    name: 'pause-lowers-threshold',
    broken: 'a pause sets ssthresh to the window, however small that is',
    file: 'association/congestion-window.ts',
    from: 'Math.max(this.#slowStartThresholdBytes, this.#windowBytes);',
    to: 'this.#windowBytes;',
  },
  {
    name: 'library-without-tuning',
    broken: 'the library uses the windows and timers of RFC 9260',
    package: 'transport',
    file: 'sctp-udp/sctp-parameters.ts',
    from: "tuning: 'internet', ",
    to: '',
  },
  {
    name: 'not-measured-after-timeout',
    broken: 'no HEARTBEAT measures a path after a timeout',
    file: 'association/heartbeats.ts',
    from: "'checking';\n      this.#transmit(path);",
    to: "'checking';",
  },
  {
    name: 'long-handshake-not-measured',
    broken: 'a handshake with a repetition says nothing about the round trip',
    file: 'association/handshake.ts',
    from: ' || this.#block.hasInternetTuning',
    to: '',
  },
  {
    name: 'duplicates-undo-nothing',
    broken: 'the window stays reduced although the peer reports every retransmission as a duplicate',
    file: 'association/transmitter.ts',
    from: 'this.#recovery.arrivedAfterAll(tsn);',
    to: 'void tsn;',
  },
  {
    name: 'spurious-timeout-repeats-window',
    broken: 'a whole window is sent again although it was only late',
    file: 'association/transmitter.ts',
    from: 'this.#recovery.undoSpuriousTimeout(sack.cumulativeTsn);',
    to: 'void sack;',
  },
  {
    name: 'no-pacing',
    broken: 'only acknowledgements release further bursts',
    file: 'association/transmitter.ts',
    from: '    if (this.#block.hasInternetTuning) this.#pace();\n',
    to: '',
  },
  {
    name: 'small-initial-window',
    broken: 'the window begins with four packets',
    file: 'association/congestion-window.ts',
    from: '? 14_600 : 0',
    to: '? 0 : 0',
  },
  {
    name: 'slow-start-counts-acknowledgements',
    broken: 'slow start adds one packet for each SACK chunk',
    file: 'association/congestion-window.ts',
    from: 'this.#growByBytes(share * ackedBytes);',
    to: 'this.#growByBytes(Math.min(ackedBytes, this.#maxDataBytes));',
  },
];
