import type { Mutation } from './mutation.ts';

/** Of `packages/sara/src`: each breaks a rule for phones that move, vanish or share an address. */
export const roamingMutations: readonly Mutation[] = [
  {
    name: 'closed-tab-counts',
    broken: 'the call of a closed tab keeps its place',
    file: 'sessions/sip/presence.ts',
    from: 'const reconnectLimitMs = 25_000;',
    to: 'const reconnectLimitMs = Infinity;',
  },
  {
    name: 'abandoned-calls-admitted',
    broken: 'admission counts calls that are known to be abandoned',
    file: 'sessions/session-counts.ts',
    from: "isAbandoned(call) ? 'abandoned' : 'talking'",
    to: "'talking'",
  },
  {
    name: 'presence-not-copied',
    broken: 'an abandoned call counts again after a takeover',
    file: 'recovery/partner-messages.ts',
    from: 'presence: z.enum(presences).exactOptional(),',
    to: '',
  },
  {
    name: 'connected-phone-missed',
    broken: 'the call of a connected phone stops counting',
    file: 'sessions/sip/presence.ts',
    from: ' || host.isConnected(call.client)',
    to: '',
  },
  {
    name: 'discarded-call-counts',
    broken: 'a phone that returns is not asked whether it still has its call',
    file: 'sessions/sip/phones.ts',
    from: 'probeDialog(this.#protocol, moved);',
    to: '',
  },
  {
    name: 'probe-takes-a-cseq',
    broken: "after the dispatcher's OPTIONS, a phone rejects its peer's BYE",
    file: 'sessions/sip/own-messages.ts',
    from: 'probeCseq = 0;',
    to: 'probeCseq = 1_000;',
  },
  {
    name: 'phone-is-an-address',
    broken: 'a phone in a new network misses its BYE',
    file: 'sessions/sip/phone-identity.ts',
    from: '${addressOfRecord} ${device}',
    to: '${addressOfRecord} ${device} ${register.client.host}',
  },
  {
    name: 'user-ignored',
    broken: "users with one Contact get each other's messages",
    file: 'sessions/sip/phone-identity.ts',
    from: '${addressOfRecord} ${device}',
    to: '${device}',
  },
  {
    name: 'instance-ignored',
    broken: "two phones of one user get each other's messages",
    file: 'sessions/sip/phone-identity.ts',
    from: 'const device = instance ?? ',
    to: 'const device = ',
  },
  {
    name: 'rejected-register-moves',
    broken: "a REGISTER without the password takes a phone's calls",
    file: 'sessions/sip/phones.ts',
    from: 'status < 200 || status >= 300',
    to: 'status < 200',
  },
  {
    name: 'pending-bye-lost',
    broken: 'a BYE is lost in a connection that only seemed open',
    file: 'sessions/sip/phones.ts',
    from: 'withPendingBye(this.#protocol, leg)',
    to: 'leg',
  },
];
