import { randomUUID } from 'node:crypto';
import { mkdir, stat } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log, ServedSession } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import type { ScriptingMessage } from '@rserpool/wire';
import {
  Conversation,
  ConversationEnd,
  formatVersion,
  jobRequestSchema,
  maxKeepMs,
  wrongVersionText,
  parseText,
  userMessage,
} from '../conversation.ts';
import type { JobMessage, JobRequest, Received, UserMessage } from '../conversation.ts';
import { settingDigests } from '../caller-settings.ts';
import type { Claim, FairSlots } from '../engine/fair-slots.ts';
import { greet } from '../rsplib/greeting.ts';
import { runPackage } from '../rsplib/work-package.ts';
import type { Access } from './access.ts';
import { Crowded } from './job-runner.ts';
import type { JobRunner } from './job-runner.ts';
import { hasProcessTable } from './process-table.ts';
import { fromHome, type ScratchSpace } from './scratch-space.ts';

/** What the sessions of an element share. */
export interface JobWorkshop {
  /** What users call the machine. */
  readonly host: string;
  readonly scratch: ScratchSpace;
  readonly runner: JobRunner;
  readonly slots: FairSlots;
  readonly access: Access;
  readonly log: Log;
  /** The number of taken slots may have changed. */
  readonly reportLoad: () => void;
}

/** Time between two signs of life to a user. */
const aliveIntervalMs = 2_000;
/** A user that has a slot, but sends no job for this time, loses it. */
const idleTimeoutMs = 60_000;
/** A user that sends no claim within this time is asked for its version. */
const claimWithinMs = 2_000;

/** The element's side of a session: gets slots, and runs one job after the other. Steps return false when the session is over. */
export class JobSession {
  readonly #session: ServedSession;
  readonly #workshop: JobWorkshop;
  readonly #conversation: Conversation<UserMessage>;
  /** Users of RSPLIB do not name their run, and count as one. */
  #claim: Claim = { run: '', slots: 1 };
  /** Never empty: a signature for an element without a challenge must be of no use here. */
  #challenge = randomUUID();
  /** The next message, if somebody has begun to wait for it. */
  #next: Promise<Received<UserMessage>> | undefined;
  #alive: NodeJS.Timeout | undefined;
  /** Set once the session is released, and waits for its user to close it. */
  #closing: NodeJS.Timeout | undefined;
  #hasTaken = false;
  #isWorking = false;
  #isLeaving = false;

  constructor(session: ServedSession, workshop: JobWorkshop) {
    this.#session = session;
    this.#workshop = workshop;
    this.#conversation = new Conversation(session, userMessage);
  }

  /** Ends when the user has no more jobs, or is gone, or it is the turn of another one. */
  async run(): Promise<void> {
    this.#session.once('drain', () => {
      this.#isLeaving = true; // a job that runs may end
      if (!this.#isWorking) this.#release();
    });
    this.#alive = setInterval(() => {
      this.#workshop.runner.needed.renew(this.#claim.run);
      this.#conversation.sendAlive().catch(() => undefined); // the session is over
    }, aliveIntervalMs);
    try {
      for (let goesOn = await this.#open(); goesOn;) goesOn = await this.#answer();
    } catch (thrown) {
      if (!(thrown instanceof ConversationEnd)) throw thrown; // its user runs the job elsewhere
    } finally {
      clearInterval(this.#alive);
      clearTimeout(this.#closing);
      this.#workshop.slots.release(this.#claim);
      this.#workshop.reportLoad();
    }
    void this.#session.close();
  }

  async #open(): Promise<boolean> {
    const { access, slots, host } = this.#workshop;
    if (access.rule !== 'owner' && slots.take(this.#claim)) {
      await greet(this.#conversation, access.rule === 'everybody' ? 'ready' : 'signed', host);
      return access.rule === 'everybody' || this.#sendReady();
    }
    await greet(this.#conversation, 'claim', host);
    const first = await Promise.race([this.#peek(), sleep(claimWithinMs)]);
    return first !== undefined || this.#reject(); // a user that was only slow asks again
  }

  async #answer(): Promise<boolean> {
    this.#workshop.reportLoad();
    const idle = setTimeout(() => this.#release(), idleTimeoutMs);
    const received = await this.#peek().finally(() => clearTimeout(idle));
    this.#next = undefined;
    if (this.#closing !== undefined) return false; // the user has sent this before it knew
    if (received.kind === 'rsplib') return this.#runPackage(received.message);
    if (received.kind !== 'control') throw new ConversationEnd(`expected a job, got ${received.kind}`);
    const { message } = received;
    if (message.version < formatVersion) return this.#refuse(wrongVersionText('the client', message.version));
    return message.type === 'claim' ? this.#claimSlots(message) : this.#takeJob(message);
  }

  async #claimSlots(claim: Claim): Promise<boolean> {
    const { slots } = this.#workshop;
    if (claim.slots > slots.total)
      return this.#refuse(`a job takes ${claim.slots} slots (--cpus), and it has ${slots.total}`);
    slots.release(this.#claim);
    this.#claim = claim;
    if (!slots.take(claim)) {
      await this.#conversation.sendControl({ type: 'queued' });
      if ((await this.#awaitTurn()) === 'message') return this.#reject();
    }
    return this.#sendReady();
  }

  #awaitTurn(): Promise<'granted' | 'message'> {
    return new Promise((resolve, reject) => {
      this.#workshop.slots.wait(this.#claim, () => resolve('granted'));
      this.#peek().then(() => resolve('message'), reject);
    });
  }

  async #takeJob(job: JobMessage): Promise<boolean> {
    const { access, slots } = this.#workshop;
    this.#isWorking = true;
    const request = parseText(jobRequestSchema, job.text);
    const admission = await access.admit(job, this.#challenge);
    if ('refusal' in admission) return this.#refuse(admission.refusal);
    if (!slots.holds(this.#claim)) return this.#reject();
    const obstacle = await this.#obstacleTo(request);
    if (obstacle !== undefined) return this.#refuse(obstacle);
    this.#claim.run = job.run ?? '';
    if (!this.#hasTaken) {
      const settings = settingDigests(process.env);
      await this.#conversation.sendControl({ type: 'taken', slots: slots.total, settings });
    }
    this.#hasTaken = true;
    access.logJob(admission.user, this.#session.peer, request.command);
    const startedAtMs = performance.now();
    await this.#runJob(request);
    this.#isWorking = false;
    if (!this.#isLeaving && slots.renew(this.#claim, performance.now() - startedAtMs))
      return this.#sendReady();
    this.#release();
    return true;
  }

  /** Gives the slots back. Closing would give the last result only seconds to arrive, and the user's network may be away for minutes. */
  #release(): void {
    if (this.#closing !== undefined) return;
    this.#workshop.slots.release(this.#claim);
    this.#workshop.reportLoad();
    this.#closing = setTimeout(() => void this.#session.close(), this.#hasTaken ? maxKeepMs : 0);
    if (this.#hasTaken) this.#conversation.sendControl({ type: 'released' }).catch(() => undefined); // the session is over
  }

  async #obstacleTo(request: JobRequest): Promise<string | undefined> {
    const { memoryBytes, workdir, replacesVariables } = request;
    if (memoryBytes !== undefined && !hasProcessTable) return 'it can limit memory only on Linux';
    if (workdir === undefined) return undefined;
    workdir.path = fromHome(workdir.path);
    const made = workdir.isMade && (await mkdir(workdir.path, { recursive: true }).catch(() => undefined));
    if (made) this.#tell(`runs in ${workdir.path}, which is new on ${this.#workshop.host}`);
    const found = await stat(workdir.path).catch(() => undefined);
    if (found?.isDirectory() !== true)
      return `it has no folder ${workdir.path}, and ${replacesVariables === true ? '--here' : '--wd'} needs a shared file system`;
    if (!this.#hasTaken && found.ino !== (workdir.inode ?? found.ino))
      this.#tell(
        `runs in a ${workdir.path} that may not be yours: if it is not shared, files stay on ${this.#workshop.host}`,
      );
    return undefined;
  }

  async #runJob(request: JobRequest): Promise<void> {
    const { runner, scratch, log } = this.#workshop;
    const conversation = this.#conversation;
    try {
      await runner.run(request, {
        run: this.#claim.run,
        conversation,
        signal: this.#session.signal,
        tell: (text) => this.#tell(text),
      });
    } catch (thrown) {
      if (thrown instanceof ConversationEnd) throw thrown;
      const jobsThatFit = thrown instanceof Crowded ? thrown.jobsThatFit : undefined;
      scratch.clearCaches(jobsThatFit !== undefined); // they may be damaged, or fill the disk
      log('warn', 'cannot run a job', { text: messageOf(thrown) });
      await conversation.sendControl({ type: 'broken', reason: messageOf(thrown), jobsThatFit });
      for (;;) await conversation.receive(); // the user reads it once it has sent its files, and leaves
    }
  }

  async #runPackage(first: ScriptingMessage): Promise<false> {
    const { access, slots, scratch, runner, log } = this.#workshop;
    if (access.rule !== 'everybody' || !slots.holds(this.#claim)) return false;
    clearInterval(this.#alive);
    this.#isWorking = true;
    access.logJob('anonymous', this.#session.peer, 'a package of RSPLIB');
    scratch.repair();
    const { files, processes } = runner;
    await runPackage(first, this.#conversation, this.#session, {
      folder: scratch.folder,
      files,
      processes,
      log,
    });
    return false;
  }

  async #sendReady(): Promise<true> {
    const { access, scratch } = this.#workshop;
    const keyFile = access.rule === 'owner' && !this.#hasTaken ? scratch.keyFile : undefined;
    if (keyFile !== undefined) scratch.repair();
    const challenge = (this.#challenge = randomUUID());
    await this.#conversation.sendControl({
      type: 'ready',
      version: formatVersion,
      host: this.#workshop.host,
      challenge,
      keyFile,
      pid: keyFile === undefined ? undefined : process.pid,
    });
    return true;
  }

  async #refuse(reason: string): Promise<false> {
    this.#workshop.access.logRefusal(this.#session.peer, reason);
    await this.#conversation.sendControl({ type: 'refused', reason });
    return this.#reject();
  }

  #reject(): false {
    this.#session.reject();
    return false;
  }

  #tell(text: string): void {
    this.#conversation.sendControl({ type: 'notice', text }).catch(() => undefined); // the session is over
  }

  #peek(): Promise<Received<UserMessage>> {
    this.#next ??= this.#conversation.receive();
    return this.#next;
  }
}
