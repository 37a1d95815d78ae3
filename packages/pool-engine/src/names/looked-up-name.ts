import type { MessageTransport } from '@rserpool/wire';
import type { Host } from '../port/host.ts';

/** The configured place of a registrar: its transport, or a name that the host can look up. */
export type Place = MessageTransport | string;

/**
 * Looks up the current meaning of a name: one transport for each endpoint that may be there, or none for an unknown
 * name. Calls back once, never inside this call, and perhaps late.
 */
export type NameLookup = (name: string, onResult: (transports: readonly MessageTransport[]) => void) => void;

/** A host that can look up names. `lookUp` is needed only if names are configured. */
export interface NamingHost extends Host {
  readonly lookUp?: NameLookup;
}

/**
 * A configured name of registrars. Registrars move, so the name is looked up repeatedly. An unknown name counts as a
 * registrar that is down.
 */
export class LookedUpName {
  readonly name: string;
  /** The last known result. It stays when the name server fails. */
  transports: readonly MessageTransport[] = [];
  /** A lookup is in progress. */
  isPending = false;
  /** The last lookup found nothing. */
  isUnknown = false;
  readonly #host: NamingHost;

  constructor(host: NamingHost, name: string) {
    this.#host = host;
    this.name = name;
  }

  /**
   * Starts a lookup unless one is in progress.
   * @param onAnswer called once, and never inside this call
   */
  lookUp(onAnswer: () => void): void {
    const host = this.#host;
    if (host.lookUp === undefined) throw new Error(`a host without lookUp cannot find '${this.name}'`);
    if (this.isPending) return;
    this.isPending = true;
    host.lookUp(this.name, (transports) => {
      this.isPending = false;
      const isUnknown = transports.length === 0;
      if (isUnknown && !this.isUnknown) host.log('warn', 'name is unknown', { name: this.name });
      if (!isUnknown && this.isUnknown) host.log('info', 'name is known', { name: this.name });
      this.isUnknown = isUnknown;
      if (!isUnknown) this.transports = transports;
      onAnswer();
    });
  }
}

/** Separates transports and names. */
export function sortPlaces(
  host: NamingHost,
  places: readonly Place[],
): { readonly transports: readonly MessageTransport[]; readonly names: readonly LookedUpName[] } {
  return {
    transports: places.filter((place) => typeof place !== 'string'),
    names: places.filter((place) => typeof place === 'string').map((name) => new LookedUpName(host, name)),
  };
}
