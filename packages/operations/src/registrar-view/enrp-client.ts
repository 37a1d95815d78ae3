import {
  type Association,
  type Channel,
  channelConnector,
  type ChannelHandler,
  codecChannelDefaults,
  denialIn,
  type DownReason,
  enrpCodec,
  type Host,
  scopeConflict,
  type TransportPort,
} from '@rserpool/pool-engine';
import { ErrorCode, type Network, RSerPoolError } from '@rserpool/pool';
import type { EnrpMessage, MessageTransport } from '@rserpool/wire';
import { OperationError } from '../operation-error.ts';

type EnrpAnswer<Type extends EnrpMessage['type']> = Extract<EnrpMessage, { type: Type }>;

interface Awaited {
  readonly type: EnrpMessage['type'];
  resolve(message: EnrpMessage): void;
  reject(error: RSerPoolError): void;
}

export interface EnrpClientOptions {
  readonly transport: Pick<TransportPort, 'connect'>;
  /** A registrar that names another operation scope is refused. */
  readonly scope?: string | undefined;
  readonly host: Host;
  readonly remote: MessageTransport;
  /** For error messages. */
  readonly remoteText: string;
  /** Added to them if the registrar cannot be reached. */
  readonly advice?: string;
  /** An identifier that no registrar uses. */
  readonly ownId: number;
  /** Timeout of the connection and of each response. */
  readonly timeoutMs: number;
  /** Aborts the association. */
  readonly signal?: AbortSignal | undefined;
}

/** Connects with the network's credential and operation scope. */
export function connectEnrp(
  network: Network,
  options: Pick<EnrpClientOptions, 'remote' | 'remoteText' | 'timeoutMs' | 'signal'>,
  ownId = network.host.randomUint32() || 1,
): EnrpClient {
  const { guard, host, scope, transport } = network;
  const advice = network.adviceOn([options.remote], 'registrars');
  const connect = guard.connector({ role: 'registrar' }, (remote, handler) =>
    transport.connect(remote, handler),
  );
  return new EnrpClient({ ...options, transport: { connect }, host, scope, ownId, advice });
}

/** Sends requests to a registrar over ENRP, one at a time. It ignores presences and updates, which peers send on their own. */
export class EnrpClient implements ChannelHandler<EnrpMessage> {
  readonly ownId: number;
  /** The operation scope that the registrar has named so far. */
  registrarScope: string | undefined;
  readonly #options: EnrpClientOptions;
  readonly #channel: Channel<EnrpMessage>;
  #association: Association | undefined;
  readonly #down: Promise<void>;
  #resolveDown: () => void = () => undefined;
  #awaited: Awaited | undefined;
  #hasAnswered = false;
  #denial: string | undefined;
  #downReason: DownReason | undefined;
  readonly #abort = (): void => this.#channel.abort();

  constructor(options: EnrpClientOptions) {
    this.ownId = options.ownId;
    this.#options = options;
    this.#down = new Promise((resolve) => (this.#resolveDown = resolve));
    const { host, transport, remote } = options;
    const connect = channelConnector(
      (to, handler) => (this.#association = transport.connect(to, handler)),
      enrpCodec(options.ownId),
      {
        host,
        ...codecChannelDefaults,
      },
    );
    this.#channel = connect(remote, this);
    options.signal?.addEventListener('abort', this.#abort);
    if (options.signal?.aborted === true) this.#abort();
  }

  /** The local address of the association. */
  get localTransport(): MessageTransport {
    return this.#association?.local ?? this.#options.remote;
  }

  /**
   * Sends a request, and waits for a response of the given type.
   * @throws OperationError if it does not arrive in time
   */
  async ask<Type extends EnrpMessage['type']>(request: EnrpMessage, type: Type): Promise<EnrpAnswer<Type>> {
    this.#channel.send(request);
    const answer = await this.#await(type);
    if (!isOfType(answer, type)) throw this.#error(`expected ${type}, got ${answer.type}`);
    return answer;
  }

  /** Sends a request that has no response. If it is denied, the next `ask` fails. */
  send(request: EnrpMessage): void {
    this.#channel.send(request);
  }

  /** Closes the association gracefully, so that the registrar forgets this client at once. */
  async close(): Promise<void> {
    if (this.#downReason !== undefined) return;
    this.#channel.close();
    const timer = this.#options.host.setTimer(this.#options.timeoutMs, this.#abort);
    await this.#down;
    timer.cancel();
  }

  onUp(): void {
    // The channel has queued the requests, and sends them now.
  }

  onMessage(message: EnrpMessage): void {
    this.#hasAnswered = true;
    if (message.type === 'presence') {
      this.registrarScope = message.scope;
      this.#denial ??= scopeConflict(this.#options.scope, message.scope);
    }
    if (message.type === 'error') this.#denial ??= denialIn(message.causes);
    if (this.#denial !== undefined) return this.#channel.abort();
    if (this.#awaited?.type !== message.type && message.type !== 'error') return;
    const awaited = this.#takeAwaited();
    if (message.type === 'error') {
      const codes = message.causes.map((cause) => `0x${cause.code.toString(16)}`).join(', ');
      awaited?.reject(this.#error(`it answered with an error: cause ${codes}`));
    } else awaited?.resolve(message);
  }

  onDown(reason: DownReason): void {
    this.#downReason = reason;
    this.#options.signal?.removeEventListener('abort', this.#abort);
    this.#takeAwaited()?.reject(this.#downError(reason));
    this.#resolveDown();
  }

  async #await(type: EnrpMessage['type']): Promise<EnrpMessage> {
    if (this.#downReason !== undefined) throw this.#downError(this.#downReason);
    const { host, timeoutMs } = this.#options;
    const timer = host.setTimer(timeoutMs, () => {
      this.#takeAwaited()?.reject(this.#error(`no ${type} within ${timeoutMs} ms${this.#advice}`));
      this.#abort(); // a graceful close would wait as long again
    });
    try {
      return await new Promise((resolve, reject) => (this.#awaited = { type, resolve, reject }));
    } finally {
      timer.cancel();
    }
  }

  get #advice(): string {
    return this.#hasAnswered ? '' : (this.#options.advice ?? '');
  }

  #takeAwaited(): Awaited | undefined {
    const awaited = this.#awaited;
    this.#awaited = undefined;
    return awaited;
  }

  #downError(reason: DownReason): RSerPoolError {
    const { signal } = this.#options;
    if (signal?.aborted === true)
      return new RSerPoolError(ErrorCode.aborted, 'the operation was aborted', { cause: signal.reason });
    if (this.#denial !== undefined) return this.#error(this.#denial, ErrorCode.accessDenied);
    const cause = this.#channel.denial ?? this.#channel.tlsFailure;
    if (cause !== undefined) return this.#error(cause);
    if (reason === 'unreachable') return this.#error(`cannot be reached${this.#advice}`);
    if (reason !== 'aborted' || this.#hasAnswered) return this.#error(`the association went down: ${reason}`);
    return this.#error(
      'it closed the association: is this its port for clients (ASAP)? The ENRP port is usually 9901',
    );
  }

  #error(text: string, code: ErrorCode = ErrorCode.noRegistrar): OperationError {
    return new OperationError(code, `registrar ${this.#options.remoteText} (ENRP): ${text}`);
  }
}

function isOfType<Type extends EnrpMessage['type']>(
  message: EnrpMessage,
  type: Type,
): message is EnrpAnswer<Type> {
  return message.type === type;
}
