import { lstatSync } from 'node:fs';
import type { InputReport } from '../conversation.ts';
import { stampOf } from './linked-file.ts';
import type { Link, LinkedFile } from './linked-file.ts';

/** Time between two looks whether a job has written to a file that others have too. */
const lookIntervalMs = 1_000;

interface LargeInput {
  readonly name: string;
  readonly path: string;
  readonly stamp: string;
  readonly linked: { readonly file: LinkedFile; readonly link: Link } | undefined;
}

/** The large inputs in the folder of a job. */
export class PlacedInputs {
  readonly #inputs: LargeInput[] = [];
  readonly #spoiled = new AbortController();
  readonly #onRelease: () => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(onRelease: () => void) {
    this.#onRelease = onRelease;
  }

  /** @returns a signal that is also aborted when the job has no chance of a result any more */
  orSpoiled(signal: AbortSignal): AbortSignal {
    return this.#timer === undefined ? signal : AbortSignal.any([signal, this.#spoiled.signal]);
  }

  /** @param name its path in the request */
  add(name: string, path: string, linked?: LargeInput['linked']): void {
    this.#inputs.push({ name, path, stamp: stampAt(path), linked });
    if (linked === undefined) return;
    this.#timer ??= setInterval(() => {
      if (this.#inputs.some(({ linked }) => linked?.link.isShared === true && linked.file.look()))
        this.#spoiled.abort();
    }, lookIntervalMs);
  }

  /** What has become of them, when the job has ended. */
  async report(): Promise<InputReport | undefined> {
    if (this.#inputs.length === 0) return undefined;
    const report: InputReport = { linked: [], changed: [], isSpoiled: false };
    for (const { name, path, stamp, linked } of this.#inputs) {
      const isWritten = (await linked?.file.isChanged()) === true;
      if (linked !== undefined) report.linked.push(name);
      if (isWritten || stampAt(path) !== stamp) report.changed.push(name);
      report.isSpoiled ||= isWritten && linked?.link.isShared === true;
    }
    return report;
  }

  release(): void {
    clearInterval(this.#timer);
    for (const { linked } of this.#inputs) linked?.file.unlink(linked.link);
    this.#onRelease();
  }
}

function stampAt(path: string): string {
  try {
    return stampOf(lstatSync(path));
  } catch {
    return stampOf(undefined);
  }
}
