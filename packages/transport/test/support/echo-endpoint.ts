import type { Association, AssociationHandler, DownReason, Endpoint, Message } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { expect, onTestFinished } from 'vitest';
import { TcpTransport } from '../../src/tcp/tcp-transport.ts';
import type { TcpTransportOptions } from '../../src/tcp/tcp-transport.ts';

const loopback = { protocol: 'tcp', port: 0, use: 'data-control', addresses: ['127.0.0.1'] } as const;

export interface LogEntry {
  readonly event: string;
  readonly text: string;
}

/** A handler that records everything. */
export class Notes implements AssociationHandler {
  association: Association | undefined;
  readonly received: Message[] = [];
  up = false;
  writable = 0;
  down: { reason: DownReason; undelivered: readonly Message[] } | undefined;
  #waiting: (() => void)[] = [];

  onUp(): void {
    this.up = true;
    this.wake();
  }

  onMessage(message: Message): void {
    this.received.push(message);
    this.wake();
  }

  onWritable(): void {
    this.writable += 1;
    this.wake();
  }

  onDown(reason: DownReason, undelivered: readonly Message[]): void {
    this.down = { reason, undelivered };
    this.wake();
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  async ended(): Promise<DownReason | undefined> {
    await this.until(() => this.down !== undefined);
    return this.down?.reason;
  }

  protected wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

class EchoNotes extends Notes {
  override onMessage(message: Message): void {
    this.association?.send(message);
    super.onMessage(message);
  }
}

/** An endpoint that echoes, and records its log and the events of each association. It closes after the test. */
export class EchoEndpoint {
  readonly transport: TcpTransport;
  readonly log: LogEntry[] = [];
  readonly accepted: Notes[] = [];
  private constructor(options: TcpTransportOptions) {
    this.transport = new TcpTransport({
      timing: {
        handshakeTimeoutMs: 60_000,
        heartbeatIntervalMs: 50,
        heartbeatTimeoutMs: 60_000,
        closeTimeoutMs: 60_000,
      },
      ...options,
      log: (_level, event, fields) => this.log.push({ event, text: String(fields?.['text']) }),
    });
  }

  endpoint: Endpoint | undefined;

  static async open(options: TcpTransportOptions = {}): Promise<EchoEndpoint> {
    const echo = new EchoEndpoint(options);
    echo.endpoint = await echo.transport.listen(loopback, (association) => {
      const notes = new EchoNotes();
      notes.association = association;
      echo.accepted.push(notes);
      return notes;
    });
    onTestFinished(() => echo.endpoint?.close());
    return echo;
  }

  get local(): MessageTransport {
    return this.endpoint?.local ?? loopback;
  }

  /** Opens a regular association to it. */
  connect(transport = this.transport, remote = this.local): { notes: Notes; association: Association } {
    const notes = new Notes();
    const association = transport.connect(remote, notes);
    notes.association = association;
    return { notes, association };
  }
}

export function message(text: string, payloadProtocolId = 11): Message {
  return { payloadProtocolId, streamId: 0, data: new TextEncoder().encode(text) };
}

/** Whether the association still carries messages in both directions. */
export async function works({
  notes,
  association,
}: {
  notes: Notes;
  association: Association;
}): Promise<boolean> {
  const before = notes.received.length;
  association.send(message('still there?'));
  await notes.until(() => notes.received.length > before || notes.down !== undefined);
  return notes.down === undefined;
}

/** Runs an honest association beside the hostile peer, which must continue undisturbed. */
export async function withHonest(
  options: TcpTransportOptions,
  attack: (echo: EchoEndpoint) => Promise<void>,
): Promise<EchoEndpoint> {
  const echo = await EchoEndpoint.open(options);
  const honest = echo.connect();
  expect(await works(honest)).toBe(true);
  await attack(echo);
  expect(await works(honest)).toBe(true);
  return echo;
}
