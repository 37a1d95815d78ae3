import type { Mutation } from './mutation.ts';

/** Of `packages/sara/src`: each breaks a rule by which calls survive their servers and dispatchers. */
export const saraMutations: readonly Mutation[] = [
  {
    name: 'serves-after-a-sleep',
    broken: 'a dispatcher that was stopped serves on when it wakes, although the other one has taken over',
    file: 'recovery/partnership.ts',
    from: "this.#role === 'active' && nowMs - this.#spokeAtMs >= patienceMs",
    to: 'patienceMs < 0',
  },
  {
    name: 'calls-not-listed',
    broken: 'a dispatcher that connects again does not get the calls that it has missed',
    file: 'recovery/replication.ts',
    from: 'this.onCall(this.#withTimeLeft(next.value));',
    to: '',
  },
  {
    name: 'missed-calls-dropped',
    broken: 'calls are lost that only the standby knows',
    file: 'recovery/replication.ts',
    from: 'if (this.version === 1) this.#calls.remove(key);',
    to: "if (key !== '') this.#calls.remove(key);",
  },
  {
    name: 'changes-not-told',
    broken: 'the other dispatcher does not hear of changes of calls',
    file: 'recovery/replication.ts',
    from: "if (fitsVersion1(call)) this.#send({ type: 'call', call });",
    to: 'if (fitsVersion1(call)) return;',
  },
  {
    name: 'hangs-up-once',
    broken: 'the callers of a dead server get one BYE, which may be lost',
    file: 'sessions/sip/outbox.ts',
    from: 'this.#request(bye,',
    to: 'this.send(bye,',
  },
  {
    name: 'nat-forgotten',
    broken: 'an unchanged SDP replaces the address that was learned behind NAT',
    file: 'sessions/streams.ts',
    from: 'known?.announced !== undefined &&',
    to: 'known?.announced === null &&',
  },
  {
    name: 'refused-offer-holds',
    broken: 'a refused offer changes the media',
    file: 'sessions/sip/offer-answer.ts',
    from: 'if (status >= 300) return { ...media, exchanges, agreed: before };',
    to: '',
  },
  {
    name: 'any-answer-ends',
    broken: 'a BYE that is asked for a password ends the call',
    file: 'sessions/sip/call-state.ts',
    from: 'isSuccess || status === 481',
    to: 'status >= 200',
  },
  {
    name: 'ports-kept',
    broken: 'the ports of calls that are over stay open',
    file: 'sessions/call-table.ts',
    from: '      this.#events.onPortsFree(port);\n',
    to: '',
  },
  {
    name: 'calls-not-counted',
    broken: 'full servers get further calls',
    file: 'sessions/call-table.ts',
    from: '    this.counts.count(call, 1);\n',
    to: '',
  },
  {
    name: 'asked-twice',
    broken: 'an INVITE that comes twice while a server is being looked for goes to two servers',
    file: 'sessions/sip/sip-protocol.ts',
    from: 'this.outbox.transactions.suspend(request)',
    to: '(): boolean => true',
  },
];
