import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import type { Session } from '@rserpool/pool';
import { scriptingMaxDataBytes } from '@rserpool/wire';
import type { ScriptingMessage } from '@rserpool/wire';
import type { Attempt } from '../client/attempt.ts';
import type { ReceivedFile } from '../client/scratch-folder.ts';
import { ConversationEnd } from '../conversation.ts';
import type { Conversation, ElementMessage, JobEnd, JobRequest } from '../conversation.ts';
import { unpack } from './job-packages.ts';
import type { JobPackage, JobPackages } from './job-packages.ts';

/** An element of RSPLIB that takes no data for this time hangs. The same as in RSPLIB's user. */
const transmitTimeoutMs = 59_500;
/** Time between two questions whether it still works. It must answer within the silence timeout of the session. */
const keepAliveIntervalMs = 4_000;

type PackageResult =
  | { readonly end: JobEnd; readonly files: readonly ReceivedFile[] }
  | Pick<Attempt, 'outcome' | 'text' | 'isBroken'>;

/** Runs a job at an element of RSPLIB, which gets a program that does what our elements do by themselves. */
export class RsplibElement {
  readonly host: string;
  readonly #session: Session;
  readonly #conversation: Conversation<ElementMessage>;

  constructor(host: string, session: Session, conversation: Conversation<ElementMessage>) {
    this.host = host;
    this.#session = session;
    this.#conversation = conversation;
  }

  /** @param newPath for a file that is received */
  async run(
    request: JobRequest,
    packages: JobPackages,
    outputs: Pick<Attempt, 'stdout' | 'stderr'>,
    newPath: () => string,
    onTaken: () => void,
  ): Promise<PackageResult> {
    await this.#uploadPackage(await packages.pack(request));
    onTaken();
    const startedAtMs = performance.now();
    const keepAlive = setInterval(() => {
      this.#conversation.sendRsplib({ type: 'keep-alive' }).catch(() => undefined); // the session is over
    }, keepAliveIntervalMs);
    const archive = newPath();
    try {
      const status = await this.#receiveStatus();
      const runtimeMs = performance.now() - startedAtMs;
      if (status !== 0) {
        const text = `could not run at ${this.host}, whose RSPLIB perhaps takes only packages that GnuPG has signed`;
        return { outcome: 'lost', text, isBroken: true };
      }
      await pipeline(this.#download(), createWriteStream(archive));
      void this.#session.close(); // it runs one job in each session
      return await unpack(archive, request.returns, runtimeMs, outputs, newPath);
    } finally {
      clearInterval(keepAlive);
      await rm(archive, { force: true });
    }
  }

  /** Returns when the job runs. */
  async #uploadPackage({ content, environment }: JobPackage): Promise<void> {
    this.#session.awaitReply(false); // it says nothing until it has everything
    const timer = setTimeout(() => this.#session.abort(), transmitTimeoutMs);
    try {
      if (environment !== undefined)
        await this.#conversation.sendRsplib({
          type: 'environment',
          uploadNeeded: false,
          hash: environment.hash,
        });
      await this.#upload(content, timer);
      if (environment !== undefined) {
        const answer = await this.#receive();
        if (answer.type !== 'environment') throw new ConversationEnd(`unexpected ${answer.type}`);
        if (answer.uploadNeeded) await this.#upload(environment.content, timer);
      }
      const status = await this.#receiveStatus();
      if (status !== 0) throw new ConversationEnd(`the upload has failed with status ${status}`);
    } finally {
      clearTimeout(timer);
      this.#session.awaitReply(true);
    }
  }

  async #upload(data: AsyncIterable<Uint8Array>, timer: NodeJS.Timeout): Promise<void> {
    for await (const part of data)
      for (let start = 0; start < part.length; start += scriptingMaxDataBytes) {
        const message = part.subarray(start, start + scriptingMaxDataBytes);
        await this.#conversation.sendRsplib({ type: 'upload', data: message });
        timer.refresh();
      }
    await this.#conversation.sendRsplib({ type: 'upload', data: new Uint8Array(0) });
  }

  async #receiveStatus(): Promise<number> {
    for (;;) {
      const message = await this.#receive();
      if (message.type === 'status') return message.status;
      if (message.type !== 'keep-alive-ack') throw new ConversationEnd(`unexpected ${message.type}`);
    }
  }

  async *#download(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const message = await this.#receive();
      if (message.type === 'keep-alive-ack') continue;
      if (message.type !== 'download') throw new ConversationEnd(`unexpected ${message.type}`);
      if (message.data.length === 0) return;
      yield message.data;
    }
  }

  async #receive(): Promise<ScriptingMessage> {
    for (;;) {
      const message = await this.#conversation.receiveRsplib();
      if (message.type !== 'keep-alive') return message;
      await this.#conversation.sendRsplib({ type: 'keep-alive-ack' });
    }
  }
}
