// The payment service. Its ledger is a folder with a file for each idempotency key; a real one would use a unique column.
import { randomUUID } from 'node:crypto';
import { link, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';

export const payments = {
  async charge(cents: bigint, { key, context }: Call<{ ledger: string }>): Promise<string> {
    const draft = join(context.ledger, `.${randomUUID()}`);
    await writeFile(draft, String(cents));
    await link(draft, join(context.ledger, key)).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      process.send?.('repeated');
    });
    await rm(draft);
    await sleep(100); // the bank takes its time: the worst moment for anybody to die
    return key;
  },
};

await serve('payments', payments, {
  methods: ['charge'],
  context: { ledger: process.env['LEDGER'] ?? '.' },
});
process.send?.('ready');
