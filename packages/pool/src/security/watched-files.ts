import { readFile, stat } from 'node:fs/promises';
import { clearInterval, messageOf, setInterval, sleep } from '@rserpool/runtime';
import type { DecodeOptions } from '@rserpool/runtime/text';
import type { Log } from '../log.ts';
import { readTextFile, textOfFile } from './text-file.ts';
import type { ReadFile } from './text-file.ts';

const lookIntervalMs = 1_000;
/** Files must stay the same for this long, so that one that is half written is not used. */
const settleMs = 100;

/** By path; undefined for a file that cannot be read or decoded. */
type Texts = Map<string, string | undefined>;

const toldOfHangUps = new Set<() => void>();

function onHangUp(): void {
  for (const look of toldOfHangUps) look();
}

/**
 * A value that is made from files, and made again when they change. It compares their contents: notifications and modification times
 * miss the swap of links by which Kubernetes updates a volume.
 * @internal
 */
export class WatchedFiles<Value> {
  /** The last good one. */
  value: Value;
  /** Called after the value has changed. */
  onChange: (() => void) | undefined;
  readonly #load: (read: ReadFile, before?: Value) => Value;
  readonly #log: Log;
  readonly #timer: NodeJS.Timeout;
  /** By path. */
  readonly #decodings = new Map<string, DecodeOptions | undefined>();
  #texts: Texts = new Map();
  #phase: 'resting' | 'looking' | 'closed' = 'resting';
  /** Why the last reload has failed; undefined if it has not. */
  #problem: string | undefined;

  /** @param load must read the same paths each time. What it throws now, the constructor throws; later it is logged */
  constructor(load: (read: ReadFile, before?: Value) => Value, log: Log) {
    this.#load = load;
    this.#log = log;
    this.value = load(this.#read);
    this.#timer = setInterval(this.#lookNow, lookIntervalMs).unref();
  }

  /** The files have changed and cannot be used. */
  get isBroken(): boolean {
    return this.#problem !== undefined;
  }

  /** From now on SIGHUP has the files read at once, instead of ending the process. */
  followHangUps(): void {
    if (toldOfHangUps.size === 0) process.on('SIGHUP', onHangUp);
    toldOfHangUps.add(this.#lookNow);
  }

  close(): void {
    this.#phase = 'closed';
    clearInterval(this.#timer);
    if (toldOfHangUps.delete(this.#lookNow) && toldOfHangUps.size === 0) process.off('SIGHUP', onHangUp);
  }

  readonly #read: ReadFile = (option, path, decoding) => {
    this.#decodings.set(path, decoding);
    const text = this.#texts.get(path) ?? readTextFile(option, path, decoding);
    this.#texts.set(path, text);
    return text;
  };

  readonly #lookNow = (): void => {
    if (this.#phase !== 'resting') return;
    this.#phase = 'looking';
    void this.#changedTexts().then((texts) => {
      if (this.#phase === 'closed') return;
      this.#phase = 'resting';
      if (texts !== undefined) this.#reload(texts);
    });
  };

  async #changedTexts(): Promise<Texts | undefined> {
    const texts = await readAgain(this.#texts, this.#decodings);
    if (areEqual(texts, this.#texts)) return this.isBroken ? texts : undefined; // a certificate may have become valid
    await sleep(settleMs, undefined, { ref: false });
    return areEqual(texts, await readAgain(texts, this.#decodings)) ? texts : undefined;
  }

  #reload(texts: Texts): void {
    const files = [...texts.keys()].filter((path) => texts.get(path) !== this.#texts.get(path));
    this.#texts = texts;
    try {
      this.value = this.#load(this.#read, this.value);
    } catch (thrown) {
      const problem = messageOf(thrown);
      // A missing file that returns in a wrong encoding still has no text, so only the problem changes.
      if (files.length > 0 || problem !== this.#problem)
        this.#log('error', 'files not reloaded', { text: `${problem}; the last good files stay in use` });
      this.#problem = problem;
      return;
    }
    this.#problem = undefined;
    this.#log('info', 'files reloaded', { files });
    this.onChange?.();
  }
}

async function readAgain(
  before: Texts,
  decodings: ReadonlyMap<string, DecodeOptions | undefined>,
): Promise<Texts> {
  const texts: Texts = new Map();
  for (const [path, text] of before) {
    try {
      // A pipe, as in `--tls-key <(decrypt key)`, can be read only once.
      const isFile = (await stat(path)).isFile();
      texts.set(path, isFile ? textOfFile(await readFile(path), path, decodings.get(path)) : text);
    } catch {
      texts.set(path, undefined); // loading reports why
    }
  }
  return texts;
}

function areEqual(one: Texts, other: Texts): boolean {
  return [...one].every(([path, text]) => other.get(path) === text);
}
