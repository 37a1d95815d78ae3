import type { ApplicationMessage, SendOptions } from '@rserpool/pool';
import { decodeScripting, encodeScripting, scriptingPpid } from '@rserpool/wire';
import type { ScriptingMessage } from '@rserpool/wire';
import * as z from 'zod';

/*
 * What `rserpool run` and an element of the scripting service tell each other. A session is a slot for one job at a time, and runs one after
 * the other:
 *
 *     element: ready                    user: job
 *     element: taken, need some files   user: these files
 *     element: output of the job ...
 *     element: ended, its files
 *
 * Elements and users of RSPLIB have a protocol of their own with another payload protocol identifier: see the folder `rsplib`.
 */

/**
 * Each side names its version in its first message, and rejects one below its own; no version means 1. Unknown members are ignored.
 * See docs/reference/formats/jobs.md.
 */
export const formatVersion = 4;

/** Why a peer with a lower version is rejected. */
export const wrongVersionText = (peer: string, version: number): string =>
  `${peer} uses version ${version} of the job format instead of ${formatVersion}; upgrade its rserpool`;

/** A job ends if its element and its user cannot reach each other for this time, so that neither waits for ever. */
export const maxKeepMs = 600_000;

/**
 * Timing for associations that survive a network that is gone for some time. If only a process dies, its machine says so at once.
 * SCTP sends the same message once a second, and gives up after one transmission for each two seconds of this timeout.
 */
export const timingThatKeeps = (keepMs: number): { readonly heartbeatTimeoutMs: number } => ({
  heartbeatTimeoutMs: 2 * keepMs,
});

/** Tells a job its number among those that run on its machine, from 1. */
export const machineSlotVariable = 'RSERPOOL_MACHINE_SLOT';

/** Payload protocol identifier. */
export const runPpid = 0x52_75_6e_31; // "Run1"
/** Content of a part of a file or output. */
export const partBytes = 60_000;
/** A control message with more is refused. The list of a job's files is the only one that grows. */
const maxControlBytes = 16_777_216;

/** A relative path without `..`, so that nobody writes outside of the folder that a job or a run has. */
export const relativePath = z
  .string()
  .min(1)
  .refine((path) => isBelow(path), { error: 'expected a relative path without ..' });

export function isBelow(path: string): boolean {
  return !path.startsWith('/') && !path.includes('\0') && !path.split('/').includes('..');
}

const count = z.int().min(0);
const version = z.int().min(1).default(1);
const mode = z.int().min(0).max(0o777);
const fileSchema = z.object({
  path: relativePath,
  sizeBytes: count,
  mode,
  modifiedAtMs: z.number().optional(),
  /** With `workdir`, where both sides may see the same file. */
  inode: z.number().optional(),
  bornAtMs: z.number().optional(),
});
export type FileEntry = z.infer<typeof fileSchema>;

const layoutSchema = z.object({
  folders: z.array(z.object({ path: relativePath, mode })),
  links: z.array(z.object({ path: relativePath, target: z.string() })),
});
/** What folders have besides files. Lists of files also have what the links lead to. */
export type Layout = z.infer<typeof layoutSchema>;

const sha256Schema = z.string().regex(/^[0-9a-f]{64}$/);
const inputFileSchema = fileSchema.extend({
  sha256: sha256Schema,
  /** The jobs on a machine may have one file together. */
  isShared: z.boolean().optional(),
});
/** A file that jobs get. Elements keep its content by its hash. */
export type InputFile = z.infer<typeof inputFileSchema>;

/** What the folders of jobs begin with. It travels as a file, because it can be long, and is the same for all jobs. */
export const environmentSchema = z.object({
  files: z.array(inputFileSchema),
  layout: layoutSchema.optional(),
  /** Runs in a folder with these files, once for all jobs that have the same environment. */
  setup: z.string(),
});

/** What an element is asked to do. Its text is signed. */
export const jobRequestSchema = z.object({
  command: z.string(),
  /** The file that describes the environment. */
  environment: inputFileSchema.optional(),
  files: z.array(inputFileSchema),
  layout: layoutSchema.optional(),
  /** Where in its folder the job runs, and has its environment. Default: at the top. */
  cwd: relativePath.optional(),
  /** Places in the command, in UTF-16 code units, where the path of the job's folder is inserted. */
  rootAt: z.array(count).optional(),
  /** A lasting folder, and its inode number as the user sees it. `isMade`: if it is missing. */
  workdir: z
    .object({ path: z.string(), inode: z.number().optional(), isMade: z.boolean().optional() })
    .optional(),
  returns: z.array(relativePath),
  /** Those of `returns` that have wildcards. */
  patterns: z.array(z.object({ name: relativePath, glob: relativePath })).optional(),
  /** A job that fails also returns what it has left of `returns`. */
  returnsFailed: z.boolean().optional(),
  /** Standard input. */
  stdin: inputFileSchema.optional(),
  variables: z.record(z.string(), z.string()),
  /** Besides these, the job has only the variables that describe its machine. */
  replacesVariables: z.boolean().optional(),
  timeMs: z.number().positive().optional(),
  memoryBytes: z.number().positive().optional(),
  /** The job has the TMPDIR of its machine, instead of one of its own. */
  sharesTmpdir: z.boolean().optional(),
});
export type JobRequest = z.infer<typeof jobRequestSchema>;

/** Says that the owner of an SSH key lets this run send jobs. */
const permitSchema = z.object({ text: z.string(), signature: z.string() });
export type Permit = z.infer<typeof permitSchema>;

const jobEndSchema = z.object({
  type: z.literal('ended'),
  exitCode: z.int(),
  /** 0: none. */
  signal: count,
  runtimeMs: z.number().min(0),
  /** The limit that the job has exceeded. */
  exceeded: z.enum(['time', 'memory', 'processes']).optional(),
  /** The set-up of the environment has failed like this, and the job did not begin. */
  isSetup: z.boolean().optional(),
  /** Their contents follow. */
  files: z.array(fileSchema),
  /** Files that the job should have left. */
  missing: z.array(z.string()),
  layout: layoutSchema.optional(),
  /** Why the results are not whole, although the program has succeeded. */
  problem: z.string().optional(),
  /** Some of the files that the job has made or changed, and nobody has asked for. */
  unasked: z.array(z.string()).optional(),
});
export type JobEnd = z.infer<typeof jobEndSchema>;

export const elementMessage = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('ready'),
    host: z.string(),
    challenge: z.string(),
    version,
    keyFile: z.string().optional(),
    pid: count.optional(),
  }),
  /** Answers a claim that has to wait. `ready` follows when it is this user's turn. */
  z.object({ type: z.literal('queued') }),
  /** The session has no slot any more. The user closes it, so that the element knows that the last result has arrived. */
  z.object({ type: z.literal('released') }),
  /** For people, about the job that runs. */
  z.object({ type: z.literal('notice'), text: z.string() }),
  /** Instead of `ended`: the machine has failed, not the program. `jobsThatFit`: its disk is too small for more of this run at once. */
  z.object({ type: z.literal('broken'), reason: z.string(), jobsThatFit: count.optional() }),
  /** The element runs the job. It says so for the first job of a session only, since it takes the others as well. */
  z.object({
    type: z.literal('taken'),
    slots: count.optional(),
    /** Digests of the well-known variables that its jobs inherit. */
    settings: z.record(z.string(), z.string()).optional(),
  }),
  /** The element will not run the job, and sends the session to another one. */
  z.object({ type: z.literal('refused'), reason: z.string() }),
  /** Hashes of the job's files whose contents must be sent, in this order. */
  z.object({ type: z.literal('need'), files: z.array(sha256Schema) }),
  jobEndSchema,
]);

export type ElementMessage = z.infer<typeof elementMessage>;

/** The same in all sessions of a run, so that an element can share its slots between runs. */
const runId = z.string().max(64);

const jobMessage = z.object({
  type: z.literal('job'),
  version,
  run: runId.optional(),
  /** A {@link JobRequest}. */
  text: z.string(),
  permit: permitSchema.optional(),
  signature: z.string().optional(),
  /** Shows that the user can read the element's `keyFile`. */
  proof: z.string().optional(),
});
export type JobMessage = z.infer<typeof jobMessage>;

export const userMessage = z.discriminatedUnion('type', [
  jobMessage,
  /** Asks for slots, instead of those that the session has. */
  z.object({ type: z.literal('claim'), version, run: runId, slots: z.int().min(1) }),
]);
export type UserMessage = z.infer<typeof userMessage>;

/** The first byte of each message. */
const kinds = { control: 0, controlPart: 1, file: 2, stdout: 3, stderr: 4, alive: 5 } as const;
export type DataKind = 'file' | 'stdout' | 'stderr';
const kindNames = new Map<number, keyof typeof kinds>(
  Object.entries(kinds).map(([name, kind]) => [kind, name as keyof typeof kinds]), // its own keys
);

export type Received<Control> =
  | { readonly kind: 'control'; readonly message: Control }
  | { readonly kind: 'rsplib'; readonly message: ScriptingMessage; readonly flags: number }
  | { readonly kind: DataKind; readonly data: Uint8Array };

/** The other side is gone, or has broken the protocol. */
export class ConversationEnd extends Error {
  override readonly name = 'ConversationEnd';
}

/** What a {@link Conversation} needs of a session, on either side. */
interface Carrier extends AsyncIterable<ApplicationMessage> {
  send(data: Uint8Array, options: SendOptions): Promise<void>;
}

/** Typed messages over a session. Everything throws {@link ConversationEnd} once the session is over. */
export class Conversation<Control> {
  readonly #session: Carrier;
  readonly #incoming: AsyncIterator<ApplicationMessage>;
  readonly #schema: z.ZodType<Control>;
  /** Of everything that was sent and received. */
  readonly bytes = { sent: 0, received: 0 };
  readonly #awaited = new Set<Promise<unknown>>();

  constructor(session: Carrier, schema: z.ZodType<Control>) {
    this.#session = session;
    this.#incoming = session[Symbol.asyncIterator]();
    this.#schema = schema;
  }

  /** What this side has waited for longest: a message, or room for one. */
  get awaited(): object | undefined {
    return this.#awaited.values().next().value;
  }

  async sendControl(message: object): Promise<void> {
    const data = Buffer.from(JSON.stringify(message));
    if (data.length > maxControlBytes) throw new Error('a job has too many files for one message');
    let start = 0;
    for (; data.length - start > partBytes; start += partBytes)
      await this.#send('controlPart', data.subarray(start, start + partBytes));
    await this.#send('control', data.subarray(start));
  }

  async sendData(kind: DataKind, data: Uint8Array): Promise<void> {
    for (let start = 0; start < data.length; start += partBytes)
      await this.#send(kind, data.subarray(start, start + partBytes));
  }

  /** Tells a user that the element still works, so that it does not look for another one. */
  sendAlive(): Promise<void> {
    return this.#send('alive', new Uint8Array(0));
  }

  /** Sends a part of a file without copying it. @param message its first byte is free, and the content follows */
  sendFilePart(message: Uint8Array): Promise<void> {
    message[0] = kinds.file;
    return this.#transmit(message, runPpid);
  }

  /** @param flags for a greeting, where RSPLIB has none */
  sendRsplib(message: ScriptingMessage, flags?: number): Promise<void> {
    const data = encodeScripting(message);
    if (flags !== undefined) data[1] = flags;
    return this.#transmit(data, scriptingPpid);
  }

  async receive(): Promise<Received<Control>> {
    const parts: Uint8Array[] = [];
    for (let sizeBytes = 0; sizeBytes <= maxControlBytes;) {
      const { kind, data } = await this.#next();
      if (kind === 'alive') continue;
      if (kind === 'rsplib') return { kind, message: parseRsplib(data), flags: data[1] ?? 0 };
      if (kind !== 'control' && kind !== 'controlPart') return { kind, data };
      parts.push(data);
      sizeBytes += data.length;
      if (kind === 'control')
        return { kind, message: parseText(this.#schema, Buffer.concat(parts).toString()) };
    }
    throw new ConversationEnd(`a control message has more than ${maxControlBytes} bytes`);
  }

  async receiveRsplib(): Promise<ScriptingMessage> {
    const received = await this.receive();
    if (received.kind === 'rsplib') return received.message;
    throw new ConversationEnd(`expected a message of RSPLIB's protocol, got ${received.kind}`);
  }

  #send(kind: keyof typeof kinds, data: Uint8Array): Promise<void> {
    const message = Buffer.allocUnsafe(1 + data.length);
    message[0] = kinds[kind];
    message.set(data, 1);
    return this.#transmit(message, runPpid);
  }

  async #transmit(message: Uint8Array, payloadProtocolId: number): Promise<void> {
    this.bytes.sent += message.length;
    await this.#await(() => this.#session.send(message, { payloadProtocolId }));
  }

  async #await<T>(begin: () => Promise<T>): Promise<T> {
    let step: Promise<T> | undefined;
    try {
      step = begin();
      this.#awaited.add(step);
      return await step;
    } catch (cause) {
      throw new ConversationEnd('the session is over', { cause });
    } finally {
      if (step !== undefined) this.#awaited.delete(step);
    }
  }

  async #next(): Promise<{ readonly kind: keyof typeof kinds | 'rsplib'; readonly data: Uint8Array }> {
    const next = await this.#await(() => this.#incoming.next());
    if (next.done === true) throw new ConversationEnd('the session is over');
    const { data, payloadProtocolId } = next.value;
    this.bytes.received += data.length;
    if (payloadProtocolId === scriptingPpid) return { kind: 'rsplib', data };
    const kind = payloadProtocolId === runPpid ? kindNames.get(data[0] ?? 0) : undefined;
    if (kind === undefined) throw new ConversationEnd('the other side speaks another protocol');
    return { kind, data: data.subarray(1) };
  }
}

/** @throws ConversationEnd if the other side has sent something else */
export function parseText<T>(schema: z.ZodType<T>, text: string): T {
  try {
    return schema.parse(JSON.parse(text));
  } catch (cause) {
    throw new ConversationEnd('unexpected message', { cause });
  }
}

function parseRsplib(data: Uint8Array): ScriptingMessage {
  const decoded = decodeScripting(data);
  if (decoded.ok) return decoded.message;
  throw new ConversationEnd(decoded.error.text);
}
