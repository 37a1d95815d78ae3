import { isLoopback } from '@rserpool/pool-engine';
import type { RegistrarEngine } from '@rserpool/pool-engine';
import type { AnnounceGroup } from '@rserpool/transport';
import { encodeAsap, encodeEnrp } from '@rserpool/wire';
import type { MessageTransport, Presence, ServerAnnounce } from '@rserpool/wire';
import { parseAddress } from '../network/address.ts';
import {
  everywhereFor,
  openAsapGroup,
  openEnrpGroup,
  permittedSenders,
  staysHere,
} from '../network/announcements.ts';
import type { AnnounceOptions } from '../network/announcements.ts';
import type { Network } from '../network/network.ts';
import type { ServiceAddresses } from './registrar-service.ts';

type Transports = Readonly<Record<'asap' | 'enrp', readonly MessageTransport[]>>;

/**
 * Where a registrar that announces itself listens unless it is told: where those who hear it can connect. If only one of the two
 * services has addresses, the other one takes the same hosts.
 */
export function announcedAddresses(options: ServiceAddresses, announce: AnnounceOptions): ServiceAddresses {
  const [asap = [], enrp = []] = [options.asap, options.enrp].map((texts) => [texts ?? []].flat());
  const like = [...asap, ...enrp].map((text) => parseAddress(text, 'asap, enrp'));
  const { scheme, hosts } = like.find((address) => !address.hosts.every(isLoopback)) ?? like[0] ?? {};
  const place = (hosts ?? [staysHere(announce) ? '127.0.0.1' : everywhereFor(announce)]).map((host) =>
    host.includes(':') ? `[${host}]` : host,
  );
  const fallback = `${scheme === undefined ? '' : `${scheme}://`}${place.join(',')}`;
  return { asap: asap.length > 0 ? asap : fallback, enrp: enrp.length > 0 ? enrp : fallback };
}

/** A registrar's two multicast groups. No loopback address leaves the machine, since it means another one everywhere else. */
export class RegistrarMulticast {
  readonly #transports: Transports;
  #asap: AnnounceGroup | undefined;
  #enrp: AnnounceGroup | undefined;

  constructor(transports: Transports) {
    this.#transports = transports;
  }

  async join(announce: AnnounceOptions, network: Network, engine: RegistrarEngine): Promise<void> {
    const senders = permittedSenders(announce, network);
    const optionsOf = (service: keyof Transports): AnnounceOptions => {
      if (staysHere(announce) || beyondMachine(this.#transports[service]).length > 0) return announce;
      const text = `'${service}' is a loopback address, so other machines will not find this registrar; set it to 0.0.0.0`;
      network.host.log('warn', 'announcing on this machine only', { text });
      return { ...announce, ttl: 0 };
    };
    this.#asap = await openAsapGroup(optionsOf('asap'), network, senders, (message) =>
      engine.asapAnnounced(message),
    );
    this.#enrp = await openEnrpGroup(optionsOf('enrp'), network, senders, (message, source) =>
      engine.enrpAnnounced(message, source),
    );
  }

  readonly announceAsap = (message: ServerAnnounce): void => {
    const transports = beyondMachine(message.transports);
    this.#asap?.send(encodeAsap(transports.length > 0 ? { ...message, transports } : message, 'rfc'));
  };

  readonly announceEnrp = (message: Presence): void => {
    const { server, senderId: registrarId } = message;
    const [transport] = beyondMachine([...(server ? [server.transport] : []), ...this.#transports.enrp]);
    this.#enrp?.send(
      encodeEnrp(transport ? { ...message, server: { registrarId, transport } } : message, 'rfc'),
    );
  };

  close(): void {
    this.#asap?.close();
    this.#enrp?.close();
  }
}

function beyondMachine(transports: readonly MessageTransport[]): MessageTransport[] {
  return transports
    .map((transport) => ({
      ...transport,
      addresses: transport.addresses.filter((address) => !isLoopback(address)),
    }))
    .filter(({ addresses }) => addresses.length > 0);
}
