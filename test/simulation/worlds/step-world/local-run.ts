// What a program does in one process, without the library. Only prices and words are taken from the journal, since chance has made them.
import type { Job } from './books.ts';
import { Interpreter, codeOf, isAbort } from './program.ts';
import type { Effects, Program } from './program.ts';

/** What a job has come to. */
export interface Ending {
  /** What the caller has got: the items, or else the result. */
  readonly values: readonly number[];
  readonly code: string | undefined;
  readonly total: number;
  readonly charges: readonly string[];
}

/** How a reader has left. */
export interface Leaving {
  readonly items: number;
  /** If the handler goes on to its next `yield`: it gets no parts from this index of the journal on. */
  readonly index?: number;
}

export function listed(charges: ReadonlyMap<string, number>): string[] {
  return Array.from(charges, ([name, cents]) => `${name}: ${cents}`).sort();
}

/** @param leaving undefined for a call that is no stream */
export async function runLocally(
  job: Job,
  program: Program,
  total: number,
  leaving?: Leaving,
): Promise<Ending> {
  const account = { total };
  const charges = new Map<string, number>();
  const values: number[] = [];
  const effects: Effects = {
    async quote(name) {
      const index = job.held.findIndex((entry) => entry.name === name && entry.kind === 'value');
      await turns(index); // so the first in the journal wins a race
      return Number(job.held[index]?.text);
    },
    charge(name, cents) {
      if (cents === 0) return Promise.reject(Object.assign(new Error(name), { code: 'declined' }));
      charges.set(name, cents);
      return Promise.resolve(cents);
    },
    async *stream(name, kind, parts) {
      const recorded = job.outcomesOf(name);
      for (let at = 0; at <= parts; at++) {
        const entry = await Promise.resolve(recorded[at]);
        if (
          values.length === leaving?.items &&
          (entry === undefined || job.held.indexOf(entry) >= (leaving.index ?? 0))
        )
          throw new DOMException('the reader has left', 'AbortError');
        if (at < parts) yield kind === 'list' ? at : Number(entry?.text);
      }
    },
  };
  const interpreter = new Interpreter(effects, account);
  let code;
  try {
    if (leaving === undefined) values.push(await interpreter.result(program));
    else
      for await (const item of interpreter.items(program))
        if (
          values.length === leaving.items ||
          (values.push(item) === leaving.items && leaving.index === undefined)
        )
          break;
  } catch (thrown) {
    if (isAbort(thrown))
      await turns(2_000); // parallel branches go on
    else code = codeOf(thrown);
  }
  return { values, code, total: code === undefined ? account.total : total, charges: listed(charges) };
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
}
