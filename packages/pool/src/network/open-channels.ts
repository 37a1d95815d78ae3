import type { Channel, ChannelAcceptor, ChannelConnector, ChannelHandler } from '@rserpool/pool-engine';
import { queueMicrotask } from '@rserpool/runtime';

/**
 * Accepts connections before the engine exists: a port must be bound before the engine can announce it. Until then
 * clients are disconnected, and they try again.
 */
export class LateAcceptor<M> {
  #engine: ChannelAcceptor<M, M> | undefined;

  readonly accept = (channel: Channel<M>): ChannelHandler<M> => {
    if (this.#engine !== undefined) return this.#engine(channel);
    queueMicrotask(() => channel.abort());
    return { onUp: nothing, onMessage: nothing, onDown: nothing };
  };

  serve(engine: ChannelAcceptor<M, M>): void {
    this.#engine = engine;
  }
}

function nothing(): void {
  // the channel is being aborted
}

/**
 * Tracks the open channels of an endpoint, so that the endpoint can be closed after the last one has ended. Closing it
 * earlier would abort them.
 */
export class OpenChannels<M> {
  readonly #open = new Set<Channel<M>>();
  #onNone: (() => void) | undefined;

  connector(connect: ChannelConnector<M, M>): ChannelConnector<M, M> {
    return (remote, handler) => {
      const channel: Channel<M> = connect(
        remote,
        this.#watched(handler, () => channel),
      );
      this.#open.add(channel);
      return channel;
    };
  }

  acceptor(accept: ChannelAcceptor<M, M>): ChannelAcceptor<M, M> {
    return (channel) => {
      this.#open.add(channel);
      return this.#watched(accept(channel), () => channel);
    };
  }

  /** Calls back when no channel is left, perhaps inside this call. */
  whenNone(onNone: () => void): void {
    this.#onNone = onNone;
    if (this.#open.size === 0) onNone();
  }

  abortAll(): void {
    for (const channel of this.#open) channel.abort();
  }

  #watched(handler: ChannelHandler<M>, channel: () => Channel<M>): ChannelHandler<M> {
    return {
      onUp: () => handler.onUp(),
      onMessage: (message) => handler.onMessage(message),
      onDown: (reason) => {
        handler.onDown(reason);
        this.#open.delete(channel());
        if (this.#open.size === 0) this.#onNone?.();
      },
    };
  }
}
