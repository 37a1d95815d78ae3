import type { Mutation } from './mutation.ts';

/** Of `packages/sara/src`: each breaks a rule by which calls survive their servers and dispatchers. */
export const saraMutations: readonly Mutation[] = [
  {
    name: 'serves-after-a-sleep',
    broken: 'a dispatcher that was stopped serves on when it wakes, although the other one has taken over',
    file: 'recovery/partnership.ts',
    from: "    if (this.#role === 'active' && this.#hasPartner && nowMs - this.#spokeAtMs >= this.#options.takeoverMs)\n",
    to: '    if (nowMs < 0)\n',
  },
  {
    name: 'calls-not-listed',
    broken: 'a dispatcher that connects again does not get the calls that it has missed',
    file: 'recovery/partnership.ts',
    from: "    for (const call of this.#calls.values()) this.#events.send({ type: 'call', call });\n",
    to: '',
  },
  {
    name: 'old-calls-kept',
    broken: 'a dispatcher keeps calls that have ended while it was cut off',
    file: 'recovery/partnership.ts',
    from: '      for (const id of this.#unlisted ?? []) this.#calls.remove(id);\n',
    to: '',
  },
  {
    name: 'changes-not-told',
    broken: 'the other dispatcher does not hear of changes of calls',
    file: 'recovery/partnership.ts',
    from: "    if (this.#role === 'active') this.#events.send({ type: 'call', call });\n",
    to: '',
  },
  {
    name: 'hangs-up-once',
    broken: 'the callers of a dead server get one BYE, which may be lost',
    file: 'sessions/sip/dispatcher.ts',
    from: '          this.#ownMessages.send(bye, () => this.#send(bye, call[side]));\n',
    to: '          this.#send(bye, call[side]);\n',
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
    from: '    this.#count(call, 1);\n',
    to: '',
  },
  {
    name: 'asked-twice',
    broken: 'an INVITE that comes twice while a server is being looked for goes to two servers',
    file: 'sessions/sip/dispatcher.ts',
    from: '    if (this.#new.has(id)) return; // sent again\n',
    to: '',
  },
];
