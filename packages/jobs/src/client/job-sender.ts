import { messageOf } from '@rserpool/runtime';
import { ConversationEnd, formatVersion, isBelow, machineSlotVariable } from '../conversation.ts';
import type { JobRequest } from '../conversation.ts';
import { hasCode } from '../errors.ts';
import type { Job, JobLimits } from '../engine/job-queue.ts';
import { ownerProof } from '../owner-key.ts';
import type { JobSigner } from '../permit.ts';
import { JobPackages } from '../rsplib/job-packages.ts';
import { RsplibElement } from '../rsplib/rsplib-element.ts';
import { judge } from './attempt.ts';
import type { Attempt, TakenAttempt } from './attempt.ts';
import type { ElementSession } from './element-session.ts';
import type { Here } from './here.ts';
import { JobInputs } from './job-inputs.ts';
import type { InputOptions } from './job-inputs.ts';
import { JobOutput } from './job-output.ts';
import { fromDirectory, fromRoot } from './outside-paths.ts';
import { receiveResults } from './receive-results.ts';
import type { ScratchFolder } from './scratch-folder.ts';

/** Output waits on the user's disk until its job has ended, and a program in a loop would fill that. */
const defaultMaxOutputBytes = 16 * 2 ** 30;

export interface AttemptOptions extends InputOptions {
  readonly signer?: JobSigner | undefined;
  /** A job fails if it prints more to one of its outputs. Default 16 GiB. */
  readonly maxOutputBytes?: number | undefined;
  /** Further variables for the jobs at a machine. */
  readonly variablesAt?: ((host: string) => JobRequest['variables']) | undefined;
  readonly here?: Here | undefined;
  /** An element has taken a job, and its output may follow. */
  readonly onAttempt?: ((job: Job, attempt: TakenAttempt) => void) | undefined;
  /** Says what people may want to know meanwhile: a machine refuses the jobs, or is busy. */
  readonly tell: (text: string) => void;
}

type Ending = Pick<Attempt, 'outcome' | 'text'> & Partial<Attempt>;

/** An attempt on its way. */
interface Exchange {
  readonly job: Job & JobLimits;
  readonly session: ElementSession;
  readonly outputs: Pick<Attempt, 'stdout' | 'stderr'>;
  readonly onTaken: (slots?: number, settings?: TakenAttempt['settings']) => void;
  readonly tell: (text: string) => void;
}

/** Sends jobs to elements, and receives what they leave. */
export class JobSender {
  readonly #options: AttemptOptions;
  readonly #newPath: () => string;
  readonly #inputs: JobInputs;
  readonly #packages: JobPackages;
  readonly #scratch: ScratchFolder;
  /** RSPLIB takes a pattern for a name, which is right until a job shows that it is none. */
  #needsPatterns = false;
  /** Sessions whose element has said `taken`, which holds for their further jobs. */
  readonly #taken = new WeakSet<ElementSession>();
  #hasToldOfRoot = false;

  constructor(options: AttemptOptions, scratch: ScratchFolder) {
    const { directory, basefiles, signer } = options;
    this.#options = options;
    this.#newPath = () => scratch.newPath();
    this.#scratch = scratch;
    this.#inputs = new JobInputs(options);
    this.#packages = new JobPackages(directory, basefiles, signer !== undefined);
  }

  /**
   * Runs a job at an element that is ready. If the attempt has no `end`, the session is over.
   * @param onTaken the element runs the job, and further ones of the session
   * @throws Error if the disk here is full, which no other job would survive either
   */
  async attempt(
    job: Job & JobLimits,
    session: ElementSession,
    slot: number,
    onTaken: Exchange['onTaken'],
  ): Promise<Attempt> {
    const { maxOutputBytes = defaultMaxOutputBytes } = this.#options;
    const { conversation, host } = session;
    const before = { ...conversation.bytes };
    const newOutput = (): JobOutput => new JobOutput(this.#newPath, maxOutputBytes);
    const outputs = { stdout: newOutput(), stderr: newOutput() };
    const tell = (text: string): void => this.#options.tell(`job ${job.seq} ${text}`);
    const startedAtMs = Date.now();
    const ending = await this.#exchange({ job, session, outputs, onTaken, tell }, slot).catch(
      (thrown: unknown) => endingBy(thrown, session, this.#options.workdir),
    );
    if (ending.end === undefined) session.session.abort();
    const sentBytes = conversation.bytes.sent - before.sent;
    const receivedBytes = conversation.bytes.received - before.received;
    return { files: [], ...ending, ...outputs, host, startedAtMs, sentBytes, receivedBytes };
  }

  /** Stands for an attempt that is still silent, when its job goes to another machine. */
  silentAttempt({ host }: ElementSession, startedAtMs: number): Attempt {
    const nothing = new JobOutput(this.#newPath, 0);
    const traffic = { files: [], stdout: nothing, stderr: nothing, sentBytes: 0, receivedBytes: 0 };
    return { ...traffic, ...lost(host, 'silent', this.#options.workdir), host, startedAtMs };
  }

  async #exchange(given: Exchange, slot: number): Promise<Ending> {
    const { job, session, tell } = given;
    const { here } = this.#options;
    const refusal = here?.refusalOf(session);
    if (refusal !== undefined) return refused(refusal);
    if (this.#options.workdir !== undefined && session.isRsplib) return refused(session.lacks('--wd'));
    const planned = await this.#inputs.requestFor(job, slot, tell);
    planned.variables = { ...this.#options.variablesAt?.(session.host), ...planned.variables };
    const request = here?.adapt(planned, session) ?? planned;
    const feature = session.isRsplib ? this.#featureBeyondRsplib(job, request) : undefined;
    if (feature !== undefined) return refused(session.lacks(feature));
    const exchange = this.#announced(given, { request, slot, files: planned.files });
    if (!session.isRsplib) return this.#run(exchange, request);
    const ending = await this.#runAtRsplib(exchange, request);
    if (ending.end === undefined) return ending;
    const { missing } = ending.end;
    if (request.patterns?.some(({ name }) => missing.includes(name)) !== true) return ending;
    this.#needsPatterns = true;
    this.#scratch.discard(ending.files ?? []);
    return refused(session.lacks(patternsFeature));
  }

  /** Calls `onAttempt` as soon as the job counts as taken. */
  #announced(exchange: Exchange, sent: Pick<TakenAttempt, 'request' | 'slot' | 'files'>): Exchange {
    const { job, session, outputs } = exchange;
    const announce = (settings?: TakenAttempt['settings']): void =>
      this.#options.onAttempt?.(job, { ...sent, ...outputs, host: session.host, settings });
    if (this.#taken.has(session)) announce();
    const onTaken: Exchange['onTaken'] = (slots, settings = {}) => {
      this.#taken.add(session);
      exchange.onTaken(slots);
      announce(settings);
    };
    return { ...exchange, onTaken };
  }

  #featureBeyondRsplib({ inputs }: Job, { command, variables, patterns }: JobRequest): string | undefined {
    if (![...this.#options.basefiles, ...inputs].every(isBelow))
      return 'files outside of the working directory';
    if (patterns !== undefined && this.#needsPatterns) return patternsFeature;
    // The variables have the exported functions.
    if ([command, ...Object.values(variables)].some((text) => text.includes(machineSlotVariable)))
      return machineSlotVariable;
    return undefined;
  }

  async #run(exchange: Exchange, local: JobRequest): Promise<Ending> {
    const { directory, basefiles, tell } = this.#options;
    const named = local.workdir === undefined ? [...basefiles, ...exchange.job.inputs] : [];
    const request = fromRoot(local, named, directory);
    if (!this.#hasToldOfRoot && named.some((path) => path.startsWith('/'))) {
      this.#hasToldOfRoot = true;
      tell(
        'files with absolute paths travel into the folder of each job, and its command gets their paths there. A path inside a script still means the file of the machine',
      );
    }
    const { conversation, challenge, ownerKey, run } = exchange.session;
    const text = JSON.stringify(request);
    const proof = ownerKey && ownerProof(ownerKey, challenge, text);
    const signed = this.#options.signer?.sign(text, challenge);
    await conversation.sendControl({ type: 'job', version: formatVersion, run, text, proof, ...signed });
    return this.#follow(exchange, local, request);
  }

  async #runAtRsplib({ job, session, outputs, onTaken }: Exchange, request: JobRequest): Promise<Ending> {
    const option = this.#packages.unknownOption(request);
    if (option !== undefined) return refused(session.lacks(option));
    const stdin = request.stdin && { ...request.stdin, path: job.stdin ?? '' };
    const element = new RsplibElement(session.host, session.session, session.conversation);
    const result = await element.run({ ...request, stdin }, this.#packages, outputs, this.#newPath, onTaken);
    return 'end' in result ? { ...judge(result.end, request), ...result } : result;
  }

  /** @param request as it was sent, which may have other paths than `local` */
  async #follow(exchange: Exchange, local: JobRequest, request: JobRequest): Promise<Ending> {
    const { job, session, outputs, onTaken, tell } = exchange;
    for (;;) {
      const received = await session.conversation.receive();
      if (received.kind === 'file' || received.kind === 'rsplib')
        throw new ConversationEnd(`unexpected ${received.kind}`);
      if (received.kind !== 'control') {
        if (session.isOvertaken && outputs[received.kind].isFollowed)
          throw new ConversationEnd('only one attempt at a job may print');
        await outputs[received.kind].append(received.data);
        continue;
      }
      const { message } = received;
      switch (message.type) {
        case 'taken':
          onTaken(message.slots, message.settings);
          break;
        case 'need':
          await this.#inputs.send(message.files, job, local, session.conversation);
          break;
        case 'notice':
          tell(message.text);
          break;
        case 'ended': {
          const left = {
            end: message,
            files: await receiveResults(session.conversation, request, message, this.#newPath),
          };
          const results = request === local ? left : fromDirectory(left, local, this.#options.directory);
          return { ...judge(results.end, local), ...results };
        }
        case 'broken':
          return broken(`could not run on ${session.host} (${message.reason})`, message.jobsThatFit);
        case 'refused':
          return refused(message.reason);
        case 'released':
          return { outcome: 'returned', text: `was not taken by ${session.host}` };
        case 'ready':
        case 'queued':
          throw new ConversationEnd('unexpected greeting');
      }
    }
  }
}

const patternsFeature = 'patterns in --return';

const broken = (text: string, jobsThatFit: number | undefined): Ending =>
  jobsThatFit === undefined
    ? { outcome: 'lost', text, isBroken: true }
    : { outcome: 'returned', text, jobsThatFit };

const refused = (refusal: string): Ending => ({ outcome: 'returned', text: refusal, refusal });

function endingBy(
  thrown: unknown,
  { host, reason, hasLeftInOrder }: ElementSession,
  workdir: string | undefined,
): Ending {
  if (hasCode(thrown, 'ENOSPC', 'EDQUOT'))
    throw new Error(`cannot store results here: ${messageOf(thrown)}`, { cause: thrown });
  if (!(thrown instanceof ConversationEnd))
    return { outcome: 'failed', text: `failed (${messageOf(thrown)})` };
  if (hasLeftInOrder) return { outcome: 'returned', text: `did not end before ${host} left the pool` };
  return { ...lost(host, reason ?? 'misbehaved', workdir), isBroken: reason === undefined };
}

/** A machine that is only cut off goes on with its job. */
function lost(host: string, reason: string, workdir: string | undefined): Ending {
  const mayGoOn = workdir !== undefined && (reason === 'silent' || reason === 'lost');
  const warning = mayGoOn ? `, where it may still write into ${workdir}` : '';
  return { outcome: 'lost', text: `lost its machine ${host} (${reason})${warning}` };
}
