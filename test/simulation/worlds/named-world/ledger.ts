// The class that the servers of a world have.
import type { VirtualProcess } from '../virtual-processes.ts';
import { Interpreter, handlerFault } from '../step-world/program.ts';
import type { Books } from './books.ts';
import { CheckedSteps } from './checked-steps.ts';
import type { Application } from './deployment.ts';
import type { Job, JobInput } from './job.ts';
import { node } from './library.ts';
import type { Call } from './library.ts';

const methods = ['view', 'add', 'claim', 'count', 'order', 'chat', 'forget'];
export const countedItems = 4;

/** The user whose calls the application's `owner` turns down. Any other one can own a session. */
export const blockedUser = 'mallory';

/** A handler gets the `meta` of its first caller. `owner` gets that of a resumer, just before the handler runs. */
let presentHolder: string | undefined;

function ownerOf({ meta }: Call): string | undefined {
  presentHolder = meta['holder'];
  const user = meta['user'] ?? meta['http.authorization'];
  return user === blockedUser ? undefined : user;
}

export function ledgerApplication(books: Books): Application {
  return {
    newClass: (process, isNewer) => ledgerClass(books, process, isNewer),
    options: { methods, owner: ownerOf },
    forPages: { abandonable: methods },
  };
}

/** Each change adds its job's label, and a handler with steps that gets to its end also adds its result. */
function ledgerClass(books: Books, process: VirtualProcess, isNewer: boolean): object {
  const work = async (job: Job): Promise<void> => {
    job.onPoint();
    if (books.draw.chance(0.4)) await process.sleep(books.draw.small(1, books.strikes(0.1) ? 7_000 : 100, 3));
  };
  const interpreterOf = (job: Job, call: Call): Interpreter => {
    const holder = presentHolder ?? process.address;
    return new Interpreter(new CheckedSteps({ books, process, holder, job, call }), { total: 0 });
  };
  const noted = (job: Job, thrown: unknown): unknown => {
    job.isDoomed ||= thrown instanceof Error && thrown.message === handlerFault;
    return thrown;
  };

  class Ledger {
    lines: string[] = [];
    notes = ' '.repeat(books.paddingBytes.state);

    view(): string[] {
      return this.lines;
    }

    async add({ label }: JobInput): Promise<string> {
      const answer = `${label} at ${this.lines.push(label)}`;
      await work(books.jobIn(label));
      return answer;
    }

    claim(input: JobInput): Promise<string> {
      if (this.lines.length % 2 === 1) throw new node.CallError('declined', 'It is taken.');
      return this.add(input);
    }

    async *count({ label }: JobInput): AsyncGenerator<number> {
      this.lines.push(label);
      for (let item = 0; item < countedItems; item++) {
        await work(books.jobIn(label));
        yield item;
      }
    }

    async order({ label, program }: JobInput, call: Call): Promise<string> {
      const job = books.jobIn(label);
      try {
        const answer = `${label} = ${await interpreterOf(job, call).result(program)}`;
        this.lines.push(label, answer);
        return answer;
      } catch (thrown) {
        throw noted(job, thrown);
      }
    }

    async *chat({ label, program }: JobInput, call: Call): AsyncGenerator<number> {
      const job = books.jobIn(label);
      this.lines.push(label);
      try {
        yield* interpreterOf(job, call).items(program);
      } catch (thrown) {
        throw noted(job, thrown);
      }
    }

    async forget({ label }: JobInput, call: Call): Promise<void> {
      node.deleteSession(call);
      await work(books.jobIn(label));
      books.lastDeletion = label;
    }
  }
  /** A default that differs each time makes even a read store the state. */
  class NewerLedger extends Ledger {
    serial = books.count('serials');
  }
  return isNewer ? NewerLedger : Ledger;
}
