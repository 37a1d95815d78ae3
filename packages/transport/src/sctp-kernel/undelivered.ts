import type { Message } from '@rserpool/pool-engine';

/** Reassembles undelivered messages, which the kernel hands back in fragments. */
export class Undelivered {
  readonly #fragments = new Map<number, Message[]>();

  /** @param context the number of the message. Numbers increase with each message, and wrap at 2^32 */
  add(context: number, fragment: Message): void {
    const known = this.#fragments.get(context);
    if (known === undefined) this.#fragments.set(context, [fragment]);
    else known.push(fragment);
  }

  /** The complete messages, oldest first. The kernel hands them back in the order of its queues, so they must be sorted. */
  messages(): Message[] {
    const entries = [...this.#fragments];
    const [anyContext = 0] = entries[0] ?? [];
    const order = ([context]: (typeof entries)[number]): number => (context - anyContext) | 0;
    entries.sort((one, other) => order(one) - order(other));
    return entries.flatMap(([, [first, ...others]]) => (first === undefined ? [] : [joined(first, others)]));
  }
}

/** Joins the bytes of all fragments. The other fields are those of the first one. */
export function joined(first: Message, others: readonly Message[]): Message {
  if (others.length === 0) return first;
  const data = new Uint8Array(
    others.reduce((sum, fragment) => sum + fragment.data.length, first.data.length),
  );
  let end = 0;
  for (const fragment of [first, ...others]) {
    data.set(fragment.data, end);
    end += fragment.data.length;
  }
  return { ...first, data };
}
