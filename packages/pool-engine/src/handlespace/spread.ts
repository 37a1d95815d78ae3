import { addressesOf } from '../port/addresses.ts';
import type { Element } from './element.ts';

/** Selects elements from as many addresses as possible: one from each address in turn, the oldest first. */
export function spreadOverAddresses(elements: Iterable<Element>, items: number): readonly Element[] {
  const byAddress = new Map<string, Element[]>();
  for (const element of elements) {
    const [address = ''] = addressesOf(element.userTransport);
    const there = byAddress.get(address);
    if (there === undefined && byAddress.size < items) byAddress.set(address, [element]);
    else if (there !== undefined && there.length < items) there.push(element);
  }
  const spread: Element[] = [];
  for (let turn = 0; turn < items && spread.length < items; turn++)
    for (const there of byAddress.values()) spread.push(...there.slice(turn, turn + 1));
  return spread.slice(0, items);
}
