// Handlers that are drawn. They keep the four rules of steps, and know nothing else of failures.
import type { Draw } from '@rserpool/testkit';

export type Program = readonly Statement[];
type Statement =
  | { readonly is: 'quote' | 'race' | 'charge' | 'decline' | 'store' | 'throw' | 'yield' }
  | { readonly is: 'loop' | 'compensate' | 'bill'; readonly body: Program }
  | { readonly is: 'branch' | 'parallel'; readonly body: Program; readonly other: Program }
  | { readonly is: 'model' | 'list'; readonly parts: number; readonly body: Program };

/** The steps of a program, by their names. */
export interface Effects {
  /** Never the same price twice. */
  quote(name: string): Promise<number>;
  /** @returns the cents @throws an error with the code 'declined' for none */
  charge(name: string, cents: number): Promise<number>;
  /** A model never repeats itself. A list always counts from 0. */
  stream(name: string, kind: 'model' | 'list', parts: number): AsyncIterable<number>;
}

export interface Account {
  total: number;
}

/** The message of the plain `Error` that a program throws in each of its runs. */
export const handlerFault = 'a fault of the handler';

/** It has at least one step. */
export function drawProgram(draw: Draw, isStream: boolean): Program {
  const block = (depth: number, yields: boolean): Statement[] =>
    Array.from({ length: draw.integer(1, 3) }, () => statement(depth, yields));
  const statement = (depth: number, yields: boolean): Statement => {
    if (depth === 0 || draw.chance(0.4)) {
      if (draw.chance(0.03)) return { is: draw.oneOf('decline', 'throw') };
      return {
        is: yields && draw.chance(0.4) ? 'yield' : draw.oneOf('quote', 'race', 'charge', 'charge', 'store'),
      };
    }
    const is = draw.oneOf('loop', 'compensate', 'bill', 'branch', 'parallel', 'model', 'model', 'list');
    const inner = (): Statement[] => block(depth - 1, yields && is !== 'parallel');
    if (is === 'branch' || is === 'parallel') return { is, body: inner(), other: inner() };
    if (is === 'model' || is === 'list')
      return draw.chance(0.3)
        ? { is, parts: draw.integer(0, 3), body: inner() }
        : { is, parts: draw.small(1, 24, 4), body: yields ? [{ is: 'yield' }] : [] };
    return { is, body: is === 'compensate' && draw.chance(0.5) ? [...inner(), { is: 'decline' }] : inner() };
  };
  const body = block(2, isStream);
  return draw.chance(0.5) ? [{ is: 'bill', body }] : [...body, { is: 'charge' }, { is: 'store' }];
}

export function codeOf(thrown: unknown): string {
  return thrown instanceof Error && 'code' in thrown ? String(thrown.code) : 'failed';
}

/** Runs a program. All that it learns goes into `value`, and from there into what it charges, yields, stores and returns. */
export class Interpreter {
  value: number;
  readonly #effects: Effects;
  readonly #account: Account;

  constructor(effects: Effects, account: Account) {
    this.#effects = effects;
    this.#account = account;
    this.value = account.total;
  }

  async result(program: Program, path = ''): Promise<number> {
    await this.items(program, path).next();
    return this.value;
  }

  async *items(program: Program, path = ''): AsyncGenerator<number, void> {
    for (const [index, statement] of program.entries()) {
      const name = `${path}/${index}`;
      if ('body' in statement) yield* this.#compound(statement, name);
      else if (statement.is === 'yield') yield this.#learn(1);
      else if (statement.is === 'store') this.#account.total = this.value;
      else if (statement.is === 'throw') throw new Error(handlerFault);
      else this.#learn(await this.#step(statement.is, name));
    }
  }

  #step(is: Statement['is'], name: string): Promise<number> {
    const effects = this.#effects;
    if (is === 'quote') return effects.quote(name);
    if (is === 'race') return Promise.race([effects.quote(`${name}a`), effects.quote(`${name}b`)]);
    return effects.charge(name, is === 'decline' ? 0 : this.value + 1);
  }

  async *#compound(statement: Extract<Statement, { body: Program }>, name: string): AsyncGenerator<number> {
    const { body } = statement;
    switch (statement.is) {
      case 'loop':
        for (let left = this.value % 4; left > 0; left--) yield* this.items(body, `${name}.${left}`);
        break;
      case 'branch':
        yield* this.value % 2 === 0 ? this.items(body, `${name}a`) : this.items(statement.other, `${name}b`);
        break;
      case 'parallel': {
        // A branch goes on without what has failed, since it is up to chance which of two failures comes first.
        const branches = [body, statement.other].map((branch, index) =>
          new Interpreter(this.#effects, { total: this.value })
            .result(branch, `${name}.${index}`)
            .catch((thrown: unknown) => {
              if (isAbort(thrown)) throw thrown;
              return 0;
            }),
        );
        for (const value of await Promise.all(branches)) this.#learn(value);
        break;
      }
      case 'compensate':
        try {
          yield* this.items(body, name);
        } catch (thrown) {
          if (isAbort(thrown)) throw thrown;
          await this.#effects.charge(`${name} refund`, -1 - this.value);
        }
        break;
      case 'bill':
        try {
          yield* this.items(body, name);
        } finally {
          this.#account.total = await this.#effects.charge(`${name} bill`, this.value + 1);
        }
        break;
      case 'model':
      case 'list': {
        let count = 0;
        for await (const part of this.#effects.stream(name, statement.is, statement.parts)) {
          this.#learn(part);
          yield* this.items(body, `${name}.${count++}`);
        }
      }
    }
  }

  #learn(value: number): number {
    return (this.value = (31 * this.value + value) % 1_000_003);
  }
}

export function isAbort(thrown: unknown): boolean {
  return thrown instanceof Error && thrown.name === 'AbortError';
}
