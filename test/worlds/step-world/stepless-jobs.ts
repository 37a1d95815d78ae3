// Inner calls, tokens and checkpoints of handlers without steps.
import { passingCodes } from './customer.ts';
import type { Customer } from './customer.ts';
import { codeOf } from './program.ts';

/** Whoever repeats a request from its token repeats its keys. The next request has others, although its state is the same. */
export async function tipFromToken(customer: Customer): Promise<void> {
  const { books, job } = customer;
  const token = await customer.save();
  do
    await customer.insist(() => {
      customer.resume(token);
      return customer.call('tip', undefined, customer.drawTimeout());
    });
  while (books.draw.chance(0.3));
  books.expect('charged-once', job, job.charges.size, 1);
}

/** A retry with the same key goes on from the last checkpoint. */
export async function payInstalments(customer: Customer): Promise<void> {
  const { books, job } = customer;
  const count = books.draw.integer(1, 6);
  const upTo = (customer.total += count);
  await customer.insist(() => customer.call('instalments', upTo, { ...customer.drawTimeout(), key: job.id }));
  books.expect('checkpoints-count-once', job, [await customer.view(), job.charges.size], [upTo, count]);
}

/** A stream that runs again commits what a single run would, or it fails. */
export async function readCounted(customer: Customer): Promise<void> {
  const { books, job, total } = customer;
  const method = books.draw.oneOf('convert', 'skip');
  const count = books.draw.integer(1, 8);
  let next = total;
  try {
    for await (const item of customer.call(method, total + count)) {
      books.expect('streams-continue', job, item, next++);
      if (books.draw.chance(0.4)) await customer.pause(50);
    }
  } catch (thrown) {
    books.count('failedStreams');
    books.expect(
      'calls-fail-for-a-reason',
      job,
      codeOf(thrown),
      ...passingCodes,
      method === 'skip' && 'stream-diverged',
    );
    await customer.save(true);
    customer.total = await customer.view();
    // The last item may lack its checkpoint.
    books.expect(
      'reruns-count-once',
      job,
      customer.total,
      ...(method === 'skip' ? [total] : [next, next - 1]),
    );
    return;
  }
  customer.total += count;
  const expected = [customer.total, customer.total, method === 'skip' ? 0 : count];
  books.expect('reruns-count-once', job, [next, await customer.view(), job.charges.size], expected);
}
