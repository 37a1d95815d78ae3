/**
 * What is deliberately different or missing, by section; Markdown for a cell of a table. Each note repeats what comments and tests say
 * where it is done: whoever changes that corrects the note.
 */
export const notes: Readonly<Record<string, string>> = {
  '5352 2.1':
    'SCTP is the default. Pool elements may also register over TCP or TLS, with a framing of our own, where the RFC wants SCTP. Registrars also accept ASAP over TCP without framing',
  '5352 2.2.1':
    'Addresses that are not those of the association are dropped; invalid values when none is left (`checkAddresses`)',
  '5352 2.2.5':
    "RSPLIB's Handle Resolution Option (0x803f) may name a number of items. Updates: at most one in 200 ms",
  '5352 2.2.6':
    'Names the overall policy also when that is Round Robin. A response without elements and without an error means a pool that has no element',
  '5352 2.2.7': 'Profile `rsplib` adds the PE identifier',
  '5352 2.2.10':
    'For an announce without transports, as RSPLIB sends it, both its source port and the registered port are tried',
  '5352 3.1':
    "Over TCP an element names its ASAP transport, since nobody listens at the port that its connection comes from; the registrar accepts it when it has an address of the association. Another association may claim a registered element when the first one does not answer a keep-alive. The same holds at a registrar that is not the element's home, unless the claim comes from the element's ASAP endpoint. An address counts once the peer has answered there. After MAX-REG-ATTEMPT failures the application gets an event, and the element keeps trying, at most once every RETRAN-MAX",
  '5352 3.2':
    'The element gives up after two T3-deregistrations, and its registration then expires. A registrar that is not the home claims the element first, because peers listen only to the home',
  '5352 3.3':
    'A response has at most `resolutionItems` elements (128), and no more than fit into a message, where the RFC says all. Registrars reject resolutions above a rate',
  '5352 3.4':
    'An element that gets a keep-alive with the H bit asks its home registrar first. It adopts the sender when its home is silent for 2 s, is gone, or refuses it; the RFC says at once. Keep-alives are sent every 5 s by default, and less often with more than 250 elements (`keepAlivesPerSecond`). An element whose association is lost gets one too, and is removed when it is not back in time',
  '5352 3.5':
    'Reports above a rate are ignored, and an element is asked for a report at most once a second; the RFC says immediately. Reports never remove an element that answers: there is no MAX-BAD-PE-REPORT, which would let anybody remove any element. A reported element of a peer is asked too, but removed only from the copy of this registrar: its home decides',
  '5352 3.6':
    'Configured and announced registrars are tried in turn, in random order, with our own delays where the RFC names none',
  '5352 3.7.1': 'The request is kept and sent again to the next home registrar',
  '5352 3.8':
    'Signed with HMAC-SHA-256 and optionally encrypted with AES-256-GCM by a key of the pool, but only where `cookies` has keys: the default is the plain state, which RSPLIB can read. Elements refuse a user that echoes an older cookie than before',
  '5352 3.9':
    "Received cards give the order of failover (BC2), and their pool is resolved where the cache has no entry (BC1); an entry is not changed by a card. Cards of other pools than the session's are ignored. Elements send one only with the option `recommend`, pool users never",
  '5352 5': 'Over TCP our framing carries the payload protocol identifiers',
  '5352 6.1': 'A pool handle is any bytes, not a fixed-length string',
  '5352 6.3': 'None: the cache is filled by resolving (`staleCacheMs`)',
  '5352 6.4': 'None: entries go stale, and make room for others',
  '5352 6.5.1': 'A session keeps its element until that fails; it does not choose one for each message',
  '5352 6.5.2.1': 'By session, not by message: see RFC 5356 section 4.1',
  '5352 6.5.3': 'None: a session knows its element',
  '5352 6.5.4': 'None: applications may open such connections themselves',
  '5352 6.5.5':
    '`resend` of a session is ASAP_SEND_FAILOVER, off by default (ASAP_SEND_NO_FAILOVER); ASAP_SEND_TO_LAST is what a session does. No ASAP_SEND_TO_ALL, ASAP_SEND_TO_SELF, ASAP_SCTP_UNORDER',
  '5352 6.6':
    'The sender is the element of the session (`state.element`), or the address of the user (`peer`)',
  '5352 6.9.2': 'Failures of sessions are reported by themselves',
  '5352 7.1':
    'T1-ENRPrequest is 2 s in `rserpool`, the RFC has 15 s. T4-reregistration: half of the life where 20 s less would leave less than that',
  '5352 7.2': '0 by default: the registrar is asked each time',
  '5352 7.3': 'After MAX-REG-ATTEMPT failures the application gets an event, and the element keeps trying',
  '5352 8.2': 'ASAP over UDP is used for announces only',
  '5352 8.4': 'The IPv4 group by default; others, IPv6 too, by option',
  '5352 9.2':
    "TLS 1.2 and 1.3 with Node's cipher suites. TLS_RSA_WITH_AES_128_CBC_SHA is among them with RSA certificates, not with pre-shared keys, which have (EC)DHE-PSK and PSK suites with AES; no 3DES.",
  '5352 9.3': 'A registrar with TLS accepts no association without it, so it has no error message to send',
  '5353 2.4': "The T flag of RSPLIB's takeover suggestion (off by default)",
  '5353 3.1':
    'Over SCTP, TCP or TLS. Each peer gets announcements on its association; only presences are also sent by multicast',
  '5353 3.2.2.1':
    'With multicast a starting registrar listens 3 s for a mentor. Of registrars that start at the same time and refuse each other, the one with the highest identifier continues alone',
  '5353 3.2.2.2':
    'Repeated after 300 ms, where the RFC says a few seconds. A registrar also requests the list of new peers, and that of a random peer every 30 s. Lists contain only living peers',
  '5353 3.2.3': 'What a mentor sent before it died is kept',
  '5353 3.3.1': 'When two registrations cross, the registrar with the higher identifier keeps the element',
  '5353 3.3.2': 'Accepted from the home of the element only',
  '5353 3.4.1': 'A registrar found by multicast becomes a peer when it answers on an association',
  '5353 3.4.2': 'Varied by 12.5 %',
  '5353 3.4.3':
    'The loss of the last association makes a peer suspect at once. The question is repeated while an answer is awaited',
  '5353 3.5.1':
    'Beyond the RFC, so that no takeover hangs: a registrar does not wait for peers that die meanwhile, or that leave three requests unanswered (as RSPLIB does, whose order of identifiers is reversed). A registrar that gave way checks the target again after 10 s',
  '5353 3.5.2':
    'Elements that do not answer the keep-alive are removed; 1,000 keep-alives are open at a time',
  '5353 3.6.1':
    'Only the second wrong checksum in a row counts, since an update may be on its way on another association. The table of a new peer, or of one whose association was lost, is always requested',
  '5353 3.6.3':
    'An unfinished resynchronisation removes nothing. After one that did not help, the next one waits for up to four heartbeats',
  '5353 4.2': 'Defaults are 2, 5 and 2.5 s, the RFC has 30, 61 and 5 s: those are `rfcTimers`',
  '5353 6.2': 'See RFC 5352 section 9.2',
  '5353 6.3': 'See RFC 5352 section 9.3',
  '5354 3': 'A known parameter where it does not belong is an invalid value, whatever its action bits',
  '5354 3.3': 'Registered and resolved, but no session can be opened to it',
  '5354 3.4': 'At most 64 addresses',
  '5354 3.5':
    'The reserved field carries the Transport Use, as RSPLIB has it: our framing has a control channel too',
  '5354 3.6': 'Registered and resolved, but no session can be opened to it',
  '5354 3.7': 'Registered and resolved, but no session can be opened to it',
  '5354 3.9': 'Registrars accept 256 bytes by default, RSPLIB 32',
  '5354 3.10':
    'A life from 10,000 on is milliseconds, as RSPLIB sends it; 9,999 s is the longest that is sent',
  '5354 3.11': 'A TCP transport is accepted and sent as well',
  '5354 3.12':
    "RSPLIB's own causes are known; under profile `rsplib` causes 4 and 7 go out as its 0xf002 and 0x100a",
  '5354 3.12.2': 'At most 16 parameters of a message are reported',
  '5354 3.12.6': 'Profile `rsplib` leaves the policy out',
  '5354 3.12.8': 'Profile `rsplib` leaves the transport out',
  '5354 3.16': 'Registered and resolved, but no session can be opened to it',
  '5354 4': 'Profile `rsplib` counts the padding at the end of a message into its length',
  '5356 5.2.2':
    'Only the first of the elements returned is counted, as in RSPLIB: equal counts for all would cancel out',
  '5356 5.4.2':
    'A fully loaded element still has the smallest weight, as in RSPLIB: where all are, the formula would be 0 / 0',
  '5356 7.1': "Beside these RSPLIB's private types, and an application's own from 0x80000000 on",
};
