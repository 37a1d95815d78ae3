import { writeAbort } from '../chunks/abort.ts';
import type { AbortChunk } from '../chunks/abort.ts';
import { cookieEchoSizeBytes, writeCookieEcho } from '../chunks/cookie-echo.ts';
import { errorSizeBytes, writeError } from '../chunks/error.ts';
import { writeInit } from '../chunks/init.ts';
import type { InitChunk, InitParameters } from '../chunks/init.ts';
import type { ErrorCause } from '../causes/error-cause.ts';
import { announcedTo } from '../port/address-scope.ts';
import { missingAddresses, offeredAddresses } from '../port/further-networks.ts';
import type { PathAddress } from '../port/packet-link.ts';
import {
  announcedParameters,
  extensionParameters,
  refusalOf,
  rememberedBy,
  supportedChunkTypes,
  unrecognizedBy,
} from './announced-parameters.ts';
import type { PacketWriter } from '../packet/packet-writer.ts';
import { joinParameters } from '../parameters/parameter.ts';
import { Alarm } from './alarm.ts';
import type { ControlBlock } from './control-block.ts';
import type { TransferStart } from './data-transfer.ts';
import type { SctpExtension } from './extension.ts';
import type { Path } from './path.ts';
import { wasAnnounced } from './state-cookie.ts';
import type { StateCookie } from './state-cookie.ts';

/** RFC 9260 section 3.3.2: the smallest window that a side may announce. */
const minimumWindowBytes = 1_500;

export interface HandshakeOptions {
  readonly peerAddresses: readonly [string, ...string[]];
  /** Absent: the ports that the link suggests, one after the other. */
  readonly udpPort: number | undefined;
  readonly initialTsn: number;
  readonly outboundStreams: number;
  readonly inboundStreams: number;
  readonly extensions: readonly SctpExtension[];
  /** Makes the endpoint expect another verification tag. */
  readonly newTag: () => number;
}

/**
 * When all targets have refused, each gets this many more INITs, with this much time before and after each. A firewall may refuse a probe but let
 * the INIT through, to a peer that is far away.
 */
const moreInits = 2;
const refusedWaitMs = 100;

/** A possible location of the peer. */
interface Target extends PathAddress {
  /** The machine there says that no process has the UDP port. */
  isRefused: boolean;
}

/** Kept from the INIT ACK until the COOKIE ACK. */
interface CookieToEcho {
  readonly bytes: Uint8Array;
  /** Addresses that the application has named and the peer has: only these are known to be the peer's (section 5.4). */
  readonly addresses: readonly string[];
  readonly unrecognized: readonly Uint8Array[];
}

/** The contents of an INIT ACK, kept until the association is up. */
export type PeerStart = Omit<TransferStart, 'localInitialTsn'>;

/** The opening side of the four-way handshake (RFC 9260 section 5.1). */
export class Handshake {
  readonly #block: ControlBlock;
  readonly #options: HandshakeOptions;
  /** T1-init and T1-cookie. */
  readonly #alarm: Alarm;
  /** Every address with every UDP port that may be behind it. */
  #targets: readonly Target[];
  readonly #extensionParameters: Partial<InitParameters>;
  #offeredAddresses: readonly string[];
  /** The addresses of the first INIT, while a later one names more. */
  #firstAddresses: readonly string[] | undefined;
  #mayNameMore = true;
  /** Transmissions, without those that were refused. */
  #transmissions = 0;
  #endProbe: (() => void) | undefined;
  #initsLeft = moreInits;
  #timeoutMs: number;
  #cookie: CookieToEcho | undefined;
  #cookieSentAtMs = 0;
  #firstCookieSentAtMs = 0;
  #staleCookies = 0;
  #cookiePreservativeMs: number | undefined;
  peer: PeerStart | undefined;

  constructor(block: ControlBlock, options: HandshakeOptions) {
    this.#block = block;
    this.#options = options;
    this.#alarm = new Alarm(block.host, () => this.#onTimeout());
    this.#extensionParameters = extensionParameters(options.extensions, block.host, block.link);
    this.#offeredAddresses = offeredAddresses(block.link, block.localAddresses);
    this.#targets = targetsOf(block, options);
    for (const target of this.#targets) block.paths.add(target, block.parameters);
    this.#timeoutMs = block.parameters.rtoInitialMs;
  }

  start(): void {
    this.#block.state = 'cookie-wait';
    this.#callNext();
  }

  /** The peer has not answered, and the machines at all addresses refuse our packets. */
  get isRefused(): boolean {
    return this.#cookie === undefined && this.#targets.every(({ isRefused }) => isRefused);
  }

  /** Whether the peer may be at this address, before its first packet has arrived. */
  tries(address: string, udpPort: number | undefined): boolean {
    if (this.#block.state !== 'cookie-wait') return false;
    return this.#targets.some(
      (target) => target.address === address && (udpPort ?? target.udpPort) === target.udpPort,
    );
  }

  /** The INIT of this side, as it is repeated in an INIT ACK when both sides open at once (section 5.2.1). */
  get init(): InitChunk {
    const { initialTsn, outboundStreams, inboundStreams } = this.#options;
    return {
      initiateTag: this.#block.localTag,
      advertisedWindowBytes: this.#block.limits.receiveWindowBytes,
      outboundStreams,
      inboundStreams,
      initialTsn,
      parameters: announcedParameters(
        this.#block.localAddresses,
        this.#extensionParameters,
        this.#offeredAddresses,
      ),
    };
  }

  get #initWithPreservative(): InitChunk {
    const { init } = this;
    if (this.#cookiePreservativeMs === undefined) return init;
    return { ...init, parameters: { ...init.parameters, cookiePreservativeMs: this.#cookiePreservativeMs } };
  }

  /** Section 5.1.4. @param from where it came from */
  onInitAck(init: InitChunk, from: Path): void {
    const block = this.#block;
    if (block.state !== 'cookie-wait' || this.#refuses(init, from)) return; // section 5.2.3
    const { parameters } = init;
    const [source, ...others] = this.#namedAddresses(from.address, parameters.addresses);
    if (source === undefined) return;
    const fault = faultOf(init) ?? refusalOf(this.#options.extensions, parameters);
    if (fault !== undefined) {
      block.remoteTag = init.initiateTag;
      block.events.abortWith(fault);
      return;
    }
    const taken = this.#offeredAddresses.filter((address) => parameters.offeredAddresses?.includes(address));
    const known = [...new Set([...block.localAddresses, ...taken])];
    if (this.#namesMore({ address: source, udpPort: from.udpPort }, parameters.addresses, known)) return;
    block.remoteTag = init.initiateTag;
    block.outboundStreams = Math.min(this.#options.outboundStreams, init.inboundStreams);
    block.inboundStreams = Math.min(this.#options.inboundStreams, init.outboundStreams);
    const localAddress = block.paths.get(source)?.localAddress ?? from.localAddress;
    const peerAddresses = [...parameters.addresses, from.address];
    if (taken.length > 0) block.paths.changeLocalAddresses(known);
    block.paths.learn(
      { address: source, udpPort: from.udpPort },
      localAddress,
      peerAddresses,
      block.parameters,
    );
    this.peer = {
      remoteInitialTsn: init.initialTsn,
      remoteWindowBytes: init.advertisedWindowBytes,
      supportedExtensions: supportedChunkTypes(parameters),
      remembered: rememberedBy(this.#options.extensions, this.init.parameters, parameters),
    };
    this.#cookie = {
      bytes: new Uint8Array(parameters.stateCookie ?? []),
      addresses: [source, ...others],
      unrecognized: unrecognizedBy(this.#options.extensions, parameters),
    };
    block.state = 'cookie-echoed';
    this.#restart();
    this.#sendCookie();
  }

  /**
   * An ABORT has come. A peer that still has an association with our predecessor refuses further addresses (section 5.2.2), but it has accepted those
   * of the first INIT. @returns whether the handshake begins again with those
   */
  withdrawsAddresses(): boolean {
    const addresses = this.#firstAddresses;
    if (addresses === undefined || this.#block.state !== 'cookie-wait') return false;
    this.#firstAddresses = undefined;
    this.#beginAgain(addresses);
    return true;
  }

  /**
   * The peer's own INIT shows that it has started since its machine refused ours, so we keep trying. Giving up now would abort the peer's handshake,
   * because our INIT ACK gives it our tag. Each extension counts as a transmission, which limits their number.
   */
  onPeerInit(): void {
    const { maxInitRetransmissions } = this.#block.parameters;
    if (this.#initsLeft === moreInits || this.#transmissions >= maxInitRetransmissions) return;
    this.#initsLeft = moreInits;
    this.#transmissions += 1;
  }

  /** Both sides have opened at once, and the peer has taken our INIT ACK, which may have named more addresses than our INIT. */
  onCookie(cookie: StateCookie): void {
    const { link, paths } = this.#block;
    const present = announcedTo(link, [cookie.source.address, ...cookie.addresses], cookie.localAddress);
    paths.changeLocalAddresses(present.filter((address) => wasAnnounced(cookie, address)));
  }

  /**
   * The peer rejected our cookie as stale. Starts again, and asks for a cookie life that is longer by the time that the cookie took plus one
   * second (section 5.2.6). After several stale cookies, the association fails.
   */
  onStaleCookie(): void {
    const block = this.#block;
    if (block.state !== 'cookie-echoed') return;
    this.#staleCookies += 1;
    if (this.#staleCookies > block.parameters.maxInitRetransmissions) {
      block.events.peerIsLost();
      return;
    }
    this.#cookiePreservativeMs = Math.ceil(block.host.nowMs() - this.#cookieSentAtMs) + 1_000;
    this.#cookie = undefined;
    block.remoteTag = 0;
    block.state = 'cookie-wait';
    this.#restart();
    this.#callNext();
  }

  /** The COOKIE ACK has arrived. After a retransmission nobody knows which COOKIE ECHO it answers. */
  measureRoundTrip(): void {
    const { host, paths } = this.#block;
    // A path that is longer than RTO.Initial always sees a repetition. The result is then an upper bound, which later measurements lower.
    if (this.#transmissions === 1 || this.#block.hasInternetTuning)
      paths.primary.timeout.leastRoundTripTimeMs = host.nowMs() - this.#firstCookieSentAtMs;
  }

  /** The handshake is over, successfully or not. */
  end(): void {
    this.#alarm.end();
    this.#endProbe?.();
  }

  /** Rejects an INIT ACK without a tag, or with too small a window (section 3.3.3). @returns whether it did */
  #refuses({ initiateTag, advertisedWindowBytes }: InitChunk, from: Path): boolean {
    const block = this.#block;
    if (initiateTag === 0) {
      this.#sendAbort(from, block.localTag, { tagIsReflected: true, causes: [] });
      block.events.peerIsLost();
      return true;
    }
    if (advertisedWindowBytes >= minimumWindowBytes) return false;
    const cause: ErrorCause = { code: 'protocol-violation', info: new Uint8Array(0) };
    this.#sendAbort(from, initiateTag, { tagIsReflected: false, causes: [cause] });
    return true;
  }

  #sendAbort(path: Path, verificationTag: number, abort: AbortChunk): void {
    const packet = this.#block.packet(path, verificationTag);
    writeAbort(packet, abort);
    this.#block.send(path, packet);
  }

  /**
   * Addresses that both the application and the peer have named, the source of the INIT ACK first. If there are none, the INIT ACK is not from the
   * peer that we called.
   */
  #namedAddresses(source: string, peerAddresses: readonly string[]): string[] {
    const isPeers = (address: string): boolean => address === source || peerAddresses.includes(address);
    const named = this.#options.peerAddresses.filter(isPeers);
    return named.includes(source) ? [source, ...named.filter((address) => address !== source)] : named;
  }

  /** Begins again, once, if paths to the addresses of an INIT ACK would otherwise all need our first address. @returns whether it did */
  #namesMore(source: PathAddress, peerAddresses: readonly string[], known: readonly string[]): boolean {
    const block = this.#block;
    const missing = this.#mayNameMore
      ? missingAddresses(block.link, source.address, peerAddresses, known)
      : [];
    if (missing.length === 0) return false;
    this.#mayNameMore = false;
    this.#firstAddresses = block.localAddresses;
    const others = this.#targets.filter(
      ({ address, udpPort }) => address !== source.address || udpPort !== source.udpPort,
    );
    this.#targets = [{ ...source, isRefused: false }, ...others];
    this.#beginAgain([...known, ...missing]);
    return true;
  }

  /** With a new tag, because the cookie of a late answer to an earlier INIT has other addresses. */
  #beginAgain(localAddresses: readonly string[]): void {
    const block = this.#block;
    block.localTag = this.#options.newTag();
    block.paths.changeLocalAddresses(localAddresses);
    this.#offeredAddresses = offeredAddresses(block.link, localAddresses);
    this.#restart();
    this.#callNext();
  }

  #restart(): void {
    this.#endProbe?.();
    this.#initsLeft = moreInits;
    this.#transmissions = 0;
    this.#timeoutMs = this.#block.parameters.rtoInitialMs;
  }

  #onTimeout(): void {
    const { parameters, state } = this.#block;
    if (this.#transmissions > parameters.maxInitRetransmissions || this.#initsLeft === 0) {
      this.#block.events.peerIsLost();
      return;
    }
    this.#timeoutMs = Math.min(2 * this.#timeoutMs, parameters.rtoMaxMs);
    if (state === 'cookie-echoed') {
      this.#sendCookie();
      return;
    }
    const refused = this.#targets.filter(({ isRefused }) => isRefused);
    if (this.isRefused) {
      this.#initsLeft -= 1;
      this.#alarm.set(refusedWaitMs);
    } else {
      this.#callNext();
    }
    for (const target of refused) this.#sendInit(target);
  }

  /** Sends an INIT to the next target that has not refused. If this one refuses too, the next one gets an INIT at once, without waiting for T1-init. */
  #callNext(): void {
    const { link, paths } = this.#block;
    this.#endProbe?.();
    const targets = this.#targets.filter(({ isRefused }) => !isRefused);
    const target = targets[this.#transmissions % targets.length];
    if (target === undefined) {
      this.#alarm.set(refusedWaitMs);
      this.#confirmRefusals();
      return;
    }
    this.#transmissions += 1;
    this.#alarm.set(this.#timeoutMs);
    const path = paths.get(target.address);
    if (path === undefined) return;
    if (this.#transmissions > targets.length) paths.changeSource(path, this.#block.parameters);
    this.#endProbe = link.probe?.(path.localAddress, target, () => {
      target.isRefused = true;
      this.#transmissions -= 1;
      this.#callNext();
    });
    this.#sendInit(target);
  }

  /**
   * All targets have refused a probe. That may have been a firewall, or seconds ago. So the application hears of it only if they also refuse the
   * INIT itself, which a living peer answers without keeping any state.
   */
  #confirmRefusals(): void {
    const block = this.#block;
    const unconfirmed = new Set(this.#targets);
    const ends = this.#targets.map((target) => {
      const path = block.paths.get(target.address);
      if (path === undefined) return undefined;
      const packet = block.packet(path, 0);
      writeInit(packet, 'init', this.#initWithPreservative);
      return block.link.tryPacket?.(packet.finish(), path.localAddress, target, () => {
        if (unconfirmed.delete(target) && unconfirmed.size === 0 && this.isRefused)
          block.events.connectIsRefused();
      });
    });
    this.#endProbe = () => ends.forEach((end) => end?.());
  }

  #sendInit(target: Target): void {
    const block = this.#block;
    const path = block.paths.get(target.address);
    if (path === undefined) return;
    path.udpPort = target.udpPort;
    const packet = block.packet(path, 0);
    writeInit(packet, 'init', this.#initWithPreservative);
    block.send(path, packet);
  }

  #sendCookie(): void {
    const cookie = this.#cookie;
    if (cookie === undefined) return;
    const { host, paths } = this.#block;
    const usable = cookie.addresses.flatMap((address) => paths.get(address) ?? []);
    const path = usable[this.#transmissions % usable.length];
    this.#transmissions += 1;
    this.#alarm.set(this.#timeoutMs);
    this.#cookieSentAtMs = host.nowMs();
    if (this.#transmissions === 1) this.#firstCookieSentAtMs = this.#cookieSentAtMs;
    if (path === undefined) return;
    const write = (packet: PacketWriter): void => {
      writeCookieEcho(packet, { cookie: cookie.bytes });
      if (cookie.unrecognized.length === 0 || this.#transmissions > 1) return;
      const error = { causes: [unrecognizedParameters(cookie.unrecognized)] };
      if (packet.roomBytes >= errorSizeBytes(error)) writeError(packet, error); // section 3.2.2
    };
    this.#block.sendChunk(path, write, cookieEchoSizeBytes(cookie.bytes.length));
  }
}

function targetsOf(
  { link, remotePort }: ControlBlock,
  { peerAddresses, udpPort }: HandshakeOptions,
): Target[] {
  const ports = peerAddresses.map((address) =>
    udpPort === undefined ? link.udpPortsToTry(address, remotePort) : [udpPort],
  );
  const mostPorts = Math.max(...ports.map(({ length }) => length));
  const targets: Target[] = [];
  for (let attempt = 0; attempt < mostPorts; attempt += 1) {
    for (const [index, address] of peerAddresses.entries()) {
      const port = ports[index]?.[attempt];
      if (port !== undefined) targets.push({ address, udpPort: port, isRefused: false });
    }
  }
  return targets;
}

function faultOf(init: InitChunk): readonly ErrorCause[] | undefined {
  if (init.outboundStreams === 0 || init.inboundStreams === 0)
    return [{ code: 'invalid-mandatory-parameter' }];
  const { hostName } = init.parameters;
  if (hostName !== undefined) return [{ code: 'unresolvable-address', address: hostName }];
  if (init.parameters.stateCookie === undefined) {
    const stateCookieParameterType = 7;
    return [{ code: 'missing-mandatory-parameter', parameterTypes: [stateCookieParameterType] }];
  }
  return undefined;
}

function unrecognizedParameters(parameters: readonly Uint8Array[]): ErrorCause {
  return { code: 'unrecognized-parameters', parameters: joinParameters(parameters) };
}
