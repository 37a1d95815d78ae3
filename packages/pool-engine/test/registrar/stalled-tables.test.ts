import { expect, test } from 'vitest';
import type { EnrpMessage } from '@rserpool/wire';
import type { Channel } from '../../src/port/channel.ts';
import { EnrpLink } from '../../src/registrar/enrp/enrp-links.ts';
import { Isolation } from '../../src/registrar/enrp/isolation.ts';
import type { RegistrarCore } from '../../src/registrar/registrar-core.ts';

const nowMs = 10_000;

/** A TCP connection that has been silent since a handle table was requested. */
function link({ address = '10.0.0.2', protocol = 'tcp', awaitsTable = true, heardAtMs = 0 } = {}): EnrpLink {
  const channel = { remote: { protocol, addresses: [address] } } as unknown as Channel<EnrpMessage>;
  return Object.assign(new EnrpLink(channel, heardAtMs), { awaitsTable });
}

test.each([
  ['two stalls at one peer', [link(), link()], true],
  ['one stall, as when the peer dies', [link()], false],
  ['stalls at different peers', [link(), link({ address: '10.0.0.3' })], false],
  ['a table between the stalls', [link(), 'table', link()], false],
  ['silence without a request', [link({ awaitsTable: false }), link({ awaitsTable: false })], false],
  ['resets', [link({ heardAtMs: nowMs }), link({ heardAtMs: nowMs })], false],
  ['SCTP', [link({ protocol: 'sctp' }), link({ protocol: 'sctp' })], false],
] as const)('whether the log blames the MTU: %s', (_, events, isBlamed) => {
  const logged: string[] = [];
  const host = { nowMs: () => nowMs, log: (_level: string, event: string) => logged.push(event) };
  const core = { host, settings: { timers: { maxTimeNoResponseMs: 2_500 } } };
  const isolation = new Isolation(core as unknown as RegistrarCore);
  for (const event of events) {
    if (event === 'table') isolation.tableArrived(link());
    else isolation.linkLost(event);
  }
  expect(logged).toEqual(isBlamed ? ['large messages stall'] : []);
});
