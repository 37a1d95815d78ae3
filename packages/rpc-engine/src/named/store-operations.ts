// Combines operations on a store.
import type { StoreResult } from './holder-parts.ts';

export type OnResult<Value> = (result: StoreResult<Value>) => void;

/** How many operations one call has open at a time. */
const maxParallel = 8;

/** @returns a callback that passes an error to `onEnd`, and a value to `next` */
export function unlessFailed<Value>(onEnd: OnResult<never>, next: (value: Value) => void): OnResult<Value> {
  return (result) => ('value' in result ? next(result.value) : onEnd(result));
}

/** Makes one operation for each item. After an error, it starts no more, and calls back when the open ones have ended. */
export function forEachItem<Item, Value>(
  items: readonly Item[],
  operate: (item: Item, onResult: OnResult<Value>) => void,
  onEnd: OnResult<Value[]>,
): void {
  const values: Value[] = [];
  const rest = items.entries();
  let failure: StoreResult<never> | undefined;
  let lanes = maxParallel;
  const runLane = (): void => {
    const next = failure === undefined ? rest.next().value : undefined;
    if (next === undefined) {
      if (--lanes === 0) onEnd(failure ?? { value: values });
      return;
    }
    const [index, item] = next;
    operate(item, (result) => {
      if ('value' in result) values[index] = result.value;
      else failure = result;
      runLane();
    });
  };
  for (let lane = 0; lane < maxParallel; lane++) runLane();
}
