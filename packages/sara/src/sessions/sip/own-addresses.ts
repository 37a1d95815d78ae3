import { addressText, isNumeric, isPort, isSecure, transportName } from '../address.ts';
import type { Address, SipAddress, Transport } from '../address.ts';
import { callerOf, otherSide, sides } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { hostFor } from '../protocol.ts';
import type { DispatcherOptions } from '../protocol.ts';
import type { HeaderField } from '../text-message.ts';
import { transportAt, withoutListener } from './flows.ts';
import { fitsRequestLine, parameterReader, parseUri, uriAddress, uriOf, valuesOf } from './sip-fields.ts';
import type { SipUri } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** In our Via and Record-Route: the leg, unless it is the first. */
export const legIn = parameterReader('leg');
/** In our Via: the request went to the client. */
export const outwardIn = parameterReader('out');
const looseIn = parameterReader('lr');
/** In our Path: the identity of the phone's connection, and whether the phone also accepts new ones. */
const connectionIn = parameterReader('flow');
const listensIn = parameterReader('listens');

/** A request without the routes that led to the dispatcher, and what they said. */
export interface Routed {
  readonly request: SipMessage;
  /** From a Record-Route of ours. */
  readonly leg: number;
  /** From a Path of ours: the way to a phone. */
  readonly flow: SipAddress | undefined;
}

/** How the dispatcher names itself in SIP messages, and knows itself again. */
export class OwnAddresses {
  readonly #options: DispatcherOptions;
  readonly #hosts: ReadonlySet<string>;
  readonly #ports: Readonly<Record<Transport, number>>;

  constructor(options: DispatcherOptions) {
    const { address, domains = [], tlsPort = 5061, wsPort = address.port, wssPort = tlsPort } = options;
    const hosts = [address.host, ...sides.map((side) => hostFor(side, options)), ...domains];
    this.#options = options;
    this.#hosts = new Set(hosts.map((host) => host.toLowerCase()));
    this.#ports = { tcp: address.port, tls: tlsPort, ws: wsPort, wss: wssPort };
  }

  has({ host, port, transport = 'tcp' }: SipAddress): boolean {
    return this.#hosts.has(host) && port === this.#ports[transport];
  }

  /** Whether a URI leads here. For a name without a port, DNS may have told any. */
  isNamedBy(uri: SipUri): boolean {
    // A URI says 'ws' with or without TLS (RFC 7118 section 5.2).
    const isOurWebSocket = uri.port === this.#ports.ws || uri.port === this.#ports.wss;
    if (isOurWebSocket && /;transport=ws/i.test(uri.parameters)) return this.#hosts.has(uri.host);
    return uri.port === undefined && !isNumeric(uri.host)
      ? this.#hosts.has(uri.host)
      : this.has(uriAddress(uri));
  }

  /** The Via for a request to a side. */
  via(call: Call, side: Side, to: SipAddress, branch: string): HeaderField {
    const own = addressText(this.#addressFor(side, to));
    return [
      'Via',
      `SIP/2.0/${transportName(to)} ${own};branch=${branch}${legParameter(call)}${side === 'client' ? ';out' : ''}`,
    ];
  }

  /**
   * Has further requests of a dialog come through us (RFC 3261 section 16.6). If its sides know us by different addresses or
   * transports, each gets a route of its own (RFC 5658 section 3).
   */
  recordRoutes(call: Call): readonly HeaderField[] {
    const routeFor = (side: Side): HeaderField => {
      const scheme = isSecure(call[side]) && /^sips:/i.test(call.uri ?? '') ? 'sips' : 'sip';
      return ['Record-Route', `<${scheme}:${this.#place(side, call[side])};lr${legParameter(call)}>`];
    };
    const ofCallee = routeFor(otherSide(callerOf(call)));
    const ofCaller = routeFor(callerOf(call));
    return ofCallee[1] === ofCaller[1] ? [ofCallee] : [ofCallee, ofCaller];
  }

  /**
   * Has calls for a phone come through us (RFC 3327). It says the way to the phone, so that it works at a dispatcher that has never
   * heard of it. It needs no signature, since only servers may use it, and they may call anybody.
   */
  path({ client, server, isFlow }: Call): HeaderField {
    const { host, port, transport = 'udp', listeningPort, connection } = client;
    const user = [transport, host.replaceAll(':', '_'), port, listeningPort ?? port].join('-');
    // Only the first hop may promise to use the phone's flow (RFC 5626 section 5.1).
    const outbound = isFlow === true ? ';ob' : '';
    const flow = connection === undefined ? '' : `;flow${connection && `=${connection}`}`;
    const listens = flow !== '' && listeningPort !== undefined ? ';listens' : '';
    return ['Path', `<sip:${user}@${this.#place('server', server)};lr${outbound}${flow}${listens}>`];
  }

  /** RFC 3261 section 16.4. */
  takeRoutes(request: SipMessage): Routed {
    const routes = [...valuesOf(request, 'Route')];
    if (routes.length === 0) return { request, leg: 0, flow: undefined };
    let { uri } = request;
    const target = looseIn(uri) === undefined ? undefined : parseUri(uri);
    if (target !== undefined && this.isNamedBy(target)) {
      // A strict router has put our route in place of the target, and the target at the end.
      routes.unshift(`<${uri}>`);
      uri = uriOf(routes.pop() ?? '');
    }
    let leg: number | undefined;
    let flow: SipAddress | undefined;
    while (routes[0] !== undefined) {
      const route = parseUri(uriOf(routes[0]));
      if (route === undefined || !this.isNamedBy(route)) break;
      leg ??= Number(legIn(route.parameters) ?? 0);
      flow ??= flowIn(route);
      routes.shift();
    }
    if (leg === undefined || !fitsRequestLine(uri)) return { request, leg: 0, flow };
    const headers = request.headers.filter((field) => field[0] !== 'Route');
    for (const route of routes) headers.push(['Route', route]);
    return { request: { ...request, start: `${request.method} ${uri} SIP/2.0`, uri, headers }, leg, flow };
  }

  #addressFor(side: Side, peer: SipAddress): Address {
    const name = isSecure(peer) ? this.#options.domains?.[0] : undefined;
    return { host: name ?? hostFor(side, this.#options), port: this.#ports[peer.transport ?? 'tcp'] };
  }

  #place(side: Side, peer: SipAddress): string {
    const own = addressText(this.#addressFor(side, peer));
    return peer.transport === undefined ? own : `${own};transport=${peer.transport.replace('wss', 'ws')}`;
  }
}

function legParameter({ leg = 0 }: Call): string {
  return leg === 0 ? '' : `;leg=${leg}`;
}

function flowIn({ user, parameters }: SipUri): SipAddress | undefined {
  const parts = /^(udp|tcp|tls|wss?)-([\da-f._]+)-(\d+)-(\d+)$/.exec(user);
  if (parts === null) return undefined;
  const transport = transportAt(parts[1]);
  const host = parts[2]?.replaceAll('_', ':') ?? '';
  const [port, listeningPort] = [Number(parts[3]), Number(parts[4])];
  if (!isPort(port) || !isPort(listeningPort)) return undefined;
  if (transport === undefined) return { host, port };
  const connection = connectionIn(parameters);
  if (connection === undefined) return { host, port, transport, listeningPort };
  const flow = { host, port, transport, listeningPort, connection };
  return listensIn(parameters) === undefined ? withoutListener(flow) : flow;
}
