import type { Channel, ChannelConnector, ChannelHandler, NameLookup } from '@rserpool/pool-engine';
import { denialIn, onlyLoopbackText, policyFailureIn, unknownPoolReason } from '@rserpool/pool-engine';
import { CauseCode, poolHandleText } from '@rserpool/wire';
import type { AsapMessage, ErrorCause, MessageTransport, PoolHandle } from '@rserpool/wire';
import type { Network } from './network.ts';
import { useSctpStep } from './unreached-advice.ts';
import { aboutLimit } from '../pool-element/rejection-reasons.ts';
import { invalidityText } from '../security/validity.ts';

type Connector = ChannelConnector<AsapMessage, AsapMessage>;

/** If a registrar has not answered after this time, probe whether something listens there with the other protocol. */
const otherProtocolAfterMs = 500;

/** A registrar counts as busy if it has accepted a connection, but has not greeted after this time. */
const busyAfterMs = 1_000;

const maxDeniedPools = 1_024;

const plainStartAdvice = "'npx --no-install rserpool registrar' starts one";
const tlsStartAdvice =
  "this process uses TLS, and cannot reach a registrar that runs without it; 'npx --no-install rserpool registrar --credential keys/registrar' starts one with TLS";

const noAnswer = 'no answer';
const connected = 'connected, but does not answer';
const busy = 'accepts connections, but does not answer: it is busy, or is not a registrar';
const silent = 'has answered before, but is silent';
const closedAtOnce =
  'closes the connection when asked: is this its port for other registrars (ENRP, 9901) instead of the one for clients (ASAP, 3863)?';

/** What has become of the attempts to reach a registrar. */
export interface TriedRegistrars {
  readonly text: string;
  /** The port of a registrar accepts connections, and nothing but an answer is missing. */
  readonly isBusy: boolean;
}

/** Records which registrars were tried since the last answer and what happened, to explain why none is available. */
export class RegistrarAttempts {
  readonly #network: Network;
  readonly #onChange: (tried: TriedRegistrars) => void;
  readonly #outcomes = new Map<string, string>();
  /** Registrars that the last attempt has not reached, by address. */
  readonly #unreached = new Map<string, MessageTransport>();
  /** The pools that the registrar that answers has denied or withheld, with its causes. */
  readonly #deniedPools = new Map<PoolHandle, readonly ErrorCause[]>();

  /** @param onChange called whenever the text changes */
  constructor(network: Network, onChange: (tried: TriedRegistrars) => void = () => undefined) {
    this.#network = network;
    this.#onChange = onChange;
  }

  /** `tried tcp://127.0.0.1:3863 (no answer)` */
  get text(): string {
    const tried = Array.from(this.#outcomes, ([address, outcome]) => `${address} (${outcome})`);
    if (tried.length === 0)
      return "no registrar address is known: set 'registrars', or enable multicast discovery with 'announce'";
    const invalidity = invalidityText(this.#network.security.validity);
    if (invalidity !== undefined) return `${invalidity}; tried ${tried.join(', ')}`;
    const isSilent = [...this.#outcomes.values()].every((outcome) => outcome === noAnswer);
    const usesTls = [...this.#outcomes.keys()].every((address) => address.startsWith('tls://'));
    const startAdvice = isSilent ? `; ${usesTls ? tlsStartAdvice : plainStartAdvice}` : '';
    return `tried ${tried.join(', ')}${startAdvice}${this.#network.adviceOn([...this.#unreached.values()], 'probed registrars')}`;
  }

  get tried(): TriedRegistrars {
    const isBusy = [...this.#outcomes.values()].some((outcome) => outcome === busy || outcome === connected);
    return { text: this.text, isBusy };
  }

  /** See {@link Network.adviceOn}. */
  adviceOnServers(unreached: readonly MessageTransport[]): string {
    return this.#network.adviceOn(unreached, 'servers');
  }

  /** Why the last resolution of a pool was denied, if it was. */
  denialOf(pool: PoolHandle): string | undefined {
    return denialIn(this.#deniedPools.get(pool) ?? []);
  }

  /** Why the registrar has no server of a pool for this machine, if its last answer said so. */
  whyWithheld(pool: PoolHandle): string | undefined {
    const causes = this.#deniedPools.get(pool) ?? [];
    return unknownPoolReason(causes) ?? policyFailureIn(causes);
  }

  /** Wraps `connect` to record what becomes of its associations. */
  connector(connect: Connector): Connector {
    return (remote, handler) => {
      const channel: Channel<AsapMessage> = connect(
        remote,
        this.#watched(remote, handler, () => channel),
      );
      return channel;
    };
  }

  /** Looks up names and records the unknown ones. */
  readonly lookUp: NameLookup = (name, onResult) =>
    this.#network.lookUp(name, (found) => {
      if (found.length === 0) this.#note(name, 'unknown name');
      else this.#outcomes.delete(name);
      onResult(found);
    });

  #watched(
    remote: MessageTransport,
    handler: ChannelHandler<AsapMessage>,
    channel: () => Channel<AsapMessage>,
  ): ChannelHandler<AsapMessage> {
    let denial: string | undefined;
    const address = this.#network.addressOf(remote);
    let phase: 'opening' | 'up' | 'answering' = 'opening';
    const isFirst = !this.#outcomes.has(address);
    // A registrar that was reached before counts as unreached only when this attempt has failed.
    if (isFirst) this.#unreached.set(address, remote);
    this.#note(address, this.#outcomes.get(address) ?? noAnswer);
    const tryOtherProtocol = (): void => {
      otherProtocolTimer.cancel();
      if (isFirst && phase === 'opening') this.#tryOtherProtocol(remote, address);
    };
    const otherProtocolTimer = this.#network.host.setTimer(otherProtocolAfterMs, tryOtherProtocol);
    let isKeptWaiting = false;
    // A peer with the wrong protocol or credentials says so at once, whereas a busy one leaves the connection in its queue.
    const review = (): void => {
      if (channel().isConnected !== true) {
        reviewTimer = this.#network.host.setTimer(busyAfterMs, review);
        return;
      }
      isKeptWaiting = true;
      this.#unreached.delete(address);
      this.#note(address, busy);
    };
    let reviewTimer = this.#network.host.setTimer(busyAfterMs, review);
    return {
      onUp: () => {
        phase = 'up';
        this.#unreached.delete(address);
        otherProtocolTimer.cancel();
        reviewTimer.cancel();
        const outcome = this.#outcomes.get(address);
        this.#note(address, outcome === closedAtOnce ? outcome : connected);
        handler.onUp();
      },
      onMessage: (message) => {
        if (phase !== 'answering') {
          this.#outcomes.clear();
          this.#unreached.clear();
          this.#note(address, silent);
        }
        phase = 'answering';
        if (message.type === 'error') denial = denialIn(message.causes);
        if (message.type === 'handle-resolution-response') this.#resolved(message.poolHandle, message.causes);
        if (message.type === 'registration-response') this.#registered(address, message.causes);
        handler.onMessage(message);
      },
      onDown: (reason) => {
        reviewTimer.cancel();
        // A busy registrar may hang up when its own time for the handshake is over.
        const wasBusy = phase === 'opening' && isKeptWaiting && channel().denial === undefined;
        if (!wasBusy) denial ??= channel().denial ?? channel().tlsFailure;
        if (phase === 'opening' && !wasBusy) {
          this.#unreached.set(address, remote);
          if (channel().wasRefused === true && this.#outcomes.get(address) === busy)
            this.#note(address, noAnswer);
        }
        if (phase === 'answering') this.#deniedPools.clear();
        if (denial !== undefined) this.#note(address, denial);
        else if (phase === 'up') this.#note(address, closedAtOnce);
        else if (phase === 'answering') this.#note(address, `connection ${reason}`);
        else if (reason === 'unreachable') tryOtherProtocol();
        otherProtocolTimer.cancel();
        handler.onDown(reason);
      },
    };
  }

  /** A registrar that only speaks TCP stays silent towards SCTP clients, and the other way round. */
  #tryOtherProtocol(remote: MessageTransport, address: string): void {
    const other: MessageTransport = { ...remote, protocol: remote.protocol === 'sctp' ? 'tcp' : 'sctp' };
    if (!this.#network.supports(other)) return;
    const association = this.#network.transport.connect(other, {
      onUp: () => {
        const step = other.protocol === 'sctp' ? `: ${useSctpStep}` : '';
        this.#note(address, `no answer, but ${this.#network.addressOf(other)} answers${step}`);
        association.abort();
      },
      onMessage: () => undefined,
      onWritable: () => undefined,
      onDown: () => undefined,
    });
  }

  /** A server that meets a limit looks for another registrar, so the one that has rejected it would pass for silent. */
  #registered(address: string, causes: readonly ErrorCause[]): void {
    const limit = causes.find(({ code }) => code === CauseCode.lackOfResources);
    const outcome =
      limit === undefined ? silent : `rejects the server: ${policyFailureIn([limit]) ?? aboutLimit(limit)}`;
    if (outcome !== this.#outcomes.get(address)) this.#note(address, outcome);
  }

  #resolved(pool: PoolHandle, causes: readonly ErrorCause[]): void {
    const text = unknownPoolReason(causes);
    if (text === onlyLoopbackText && text !== this.whyWithheld(pool))
      this.#network.host.log('warn', 'no server for this machine', { text, pool: poolHandleText(pool) });
    if (this.#deniedPools.size >= maxDeniedPools) this.#deniedPools.clear();
    if ((text ?? denialIn(causes) ?? policyFailureIn(causes)) === undefined) this.#deniedPools.delete(pool);
    else this.#deniedPools.set(pool, causes);
  }

  #note(address: string, outcome: string): void {
    this.#outcomes.set(address, outcome);
    this.#onChange(this.tried);
  }
}
