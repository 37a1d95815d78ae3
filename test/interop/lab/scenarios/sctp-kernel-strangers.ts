// A registrar over kernel SCTP does not trust addresses that an INIT only claims, and ends associations of clients that do not read
// timeout: 600
import { deepEqual, equal, ok } from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { SctpSocket, UdpLink } from '@rserpool/sctp';
import type { SocketAssociation } from '@rserpool/sctp';
import { decodeAsap, encodeAsap, poolHandle } from '@rserpool/wire';
import type { AsapMessage, Registration, Transport } from '@rserpool/wire';
import { Program, killPrograms, rserpool } from '../support/program.ts';
import { kernelPlace, createTwoHosts, ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const [kernelAddress] = kernelPlace.addresses;
const registrarAt = { host: kernelAddress, port: 3863 };
const [ourAddress, ourSecond] = ourPlace.addresses;
const victim = '10.1.0.77';
const pool = poolHandle('Pool');
const largePool = poolHandle('LargePool');
const asapPpid = 11;
const readers = 20;
let registrar: Program;

/** Claims an address that it does not have. */
class LyingLink extends UdpLink {
  override get localAddresses(): readonly string[] {
    return [...super.localAddresses, victim];
  }
}

before(async () => {
  createTwoHosts();
  const options = ['--json', '--transport', 'sctp-kernel', '--limit', 'maxUnreadBytes=4194304'];
  const at = ['--asap', `${kernelAddress}:3863`, '--enrp', `${kernelAddress}:9901`];
  // The elements here answer no keep-alives. By default the first would be removed after 7.5 s.
  options.push('--timer', 'keepAliveTimeoutMs=600000');
  registrar = new Program([...kernelPlace.command, ...rserpool('registrar', ...options, ...at)]);
  await until(() => registrar.output.includes('"ready"'));
});
after(killPrograms);

function registration(elementId: number, userTransport: Transport, poolHandle = pool): Registration {
  const element = {
    elementId,
    homeRegistrarId: 0,
    registrationLifeMs: 300_000,
    userTransport,
    policy: { name: 'round-robin' },
  } as const;
  return { type: 'registration', poolHandle, element };
}

function at(...addresses: readonly string[]): Transport {
  return { protocol: 'sctp', port: 5_000, use: 'data-control', addresses };
}

async function send(association: SocketAssociation, message: AsapMessage): Promise<void> {
  await association.send(encodeAsap(message, 'rfc'), { payloadProtocolId: asapPpid });
}

/** Sends a request. @returns the first response of this type */
async function ask<Type extends AsapMessage['type']>(
  association: SocketAssociation,
  message: AsapMessage,
  type: Type,
): Promise<Extract<AsapMessage, { type: Type }>> {
  await send(association, message);
  for await (const { data } of association) {
    const decoded = decodeAsap(data);
    if (decoded.ok && decoded.message.type === type)
      return decoded.message as Extract<AsapMessage, { type: Type }>;
  }
  throw new Error(`expected ${type}, got the end of the association`);
}

async function addressesOf(association: SocketAssociation, elementId: number): Promise<readonly string[]> {
  const question = { type: 'handle-resolution', poolHandle: pool, subscribe: false } as const;
  const { elements } = await ask(association, question, 'handle-resolution-response');
  const found = elements.find((element) => element.elementId === elementId)?.userTransport;
  return found === undefined || found.protocol === 'opaque' ? [] : found.addresses;
}

it('an element is listed with the addresses where it answers, and not with one that it only claims', async () => {
  const link = new LyingLink({ addresses: ourPlace.addresses, udpPort: 9899 });
  const association = await SctpSocket.connect(registrarAt, { link });
  const answer = await ask(
    association,
    registration(1, at(victim, ourAddress, ourSecond)),
    'registration-response',
  );
  equal(answer.rejected, false);
  await until(async () => (await addressesOf(association, 1)).length === 2);
  deepEqual(await addressesOf(association, 1), [ourAddress, ourSecond]);
  const refused = await ask(association, registration(2, at(victim)), 'registration-response');
  deepEqual([refused.rejected, refused.causes.map(({ code }) => code)], [true, [3]]);
  await association.close();
  link.close();
});

it('clients that send requests but do not read lose their associations, and another client is still served', async () => {
  const link = new UdpLink({ addresses: [ourAddress], udpPort: 9899 });
  const honest = await SctpSocket.connect(registrarAt, { link });
  const data = new Uint8Array(380);
  for (let elementId = 1; elementId <= 128; elementId += 1)
    await ask(
      honest,
      registration(elementId, { protocol: 'opaque', data }, largePool),
      'registration-response',
    );
  const question = { type: 'handle-resolution', poolHandle: largePool, subscribe: false } as const;
  let ended = 0;
  for (let count = 0; count < readers; count += 1) {
    const deaf = await SctpSocket.connect(registrarAt, { link, limits: { receiveWindowBytes: 10_000 } });
    deaf.once('end', () => (ended += 1));
    for (let questions = 0; questions < 40; questions += 1) await send(deaf, question);
  }
  await until(() => ended === readers);
  ok(registrar.output.includes('its peer does not read'));
  equal((await ask(honest, question, 'handle-resolution-response')).elements.length, 128);
  await honest.close();
  link.close();
});
