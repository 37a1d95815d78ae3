// Three services whose author knows the four rules of steps, and nothing else of failover.
import { CallError } from 'rserpool/rpc';
import type { Call, Methods } from 'rserpool/rpc';
import type { Outside, Part } from './outside.ts';

export type ServiceCall = Call<Methods<Outside>>;

export class Cart {
  lines: string[] = [];
  receipts: number[] = [];

  add(line: string): void {
    this.lines.push(line);
  }

  view(): object {
    return { lines: this.lines, receipts: this.receipts };
  }

  async checkOut(user: string, call: ServiceCall): Promise<number> {
    const outside = call.context;
    const lines = this.lines.splice(0);
    const cents = lines.length * (await call.step('quote', () => outside.quote({ user, what: 'quote' })));
    await call.step('charge', (parent) => outside.charge({ user, what: 'charge', cents }, { parent }));
    try {
      await call.step('ship', (parent) => outside.ship({ user, what: 'ship', lines }, { parent }));
    } catch {
      await call.step('refund', (parent) =>
        outside.charge({ user, what: 'refund', cents: -cents }, { parent }),
      );
      throw new CallError('refunded', 'we cannot ship that');
    }
    await call.step('mail', ({ key }) => outside.act({ user, what: 'mail', key }));
    this.receipts.push(cents);
    return cents;
  }
}

export class Agent {
  history: string[] = [];

  view(): string[] {
    return this.history;
  }

  async *ask(user: string, call: ServiceCall): AsyncGenerator<Part> {
    const outside = call.context;
    const wordCents = await call.step('quote', () => outside.quote({ user, what: 'quote' }));
    this.history.push('question');
    const start = this.history.length;
    try {
      for (let turn = 1; ; turn++) {
        const turnStart = this.history.length;
        let tool: string | undefined;
        const answer = call.stream(
          `answer ${turn}`,
          async function* ({ parts, signal }): AsyncGenerator<Part> {
            if (parts.length > 0) yield { reset: true };
            yield* outside.model({ user, turn }, { signal });
          },
        );
        for await (const part of answer) {
          if (part.reset) this.history.length = turnStart;
          if (part.word !== undefined) this.history.push(part.word);
          tool = part.tool;
          if (tool === undefined) yield part;
        }
        if (tool === undefined) return;
        await call.step(`tool ${turn}`, ({ key }) => outside.act({ user, what: 'tool', key, text: tool }));
        yield { tool };
      }
    } finally {
      const cents = wordCents * (this.history.length - start);
      await call.step('bill', (parent) => outside.charge({ user, what: 'bill', cents }, { parent }));
    }
  }
}

export class Import {
  files: string[] = [];
  paidCents = 0;

  view(): object {
    return { files: this.files, paidCents: this.paidCents };
  }

  async *run({ user, files }: { user: string; files: string[] }, call: ServiceCall): AsyncGenerator<string> {
    const outside = call.context;
    for (const file of files) {
      const [paidCents] = await Promise.all([
        // A second run of this step may send another price.
        call.step(`pay ${file}`, async (parent) => {
          const cents = await outside.quote({ user, what: `quote ${file}` });
          return outside.charge({ user, what: `pay ${file}`, cents }, { parent });
        }),
        call.step(`store ${file}`, ({ key }) => outside.act({ user, what: `store ${file}`, key })),
      ]);
      this.paidCents += paidCents;
      this.files.push(file);
      yield file;
    }
  }
}
