/** `Object.keys` makes a string of each index, which takes longer than all else that is done with a long list of numbers. */
const maxListedLength = 64;

/** The name of an enumerable property that is none of the array's items. */
export function addedPropertyOf(items: readonly unknown[]): string | undefined {
  // A hole, which `includes` takes for `undefined`, could make up for an added property.
  const hasOnlyItems =
    items.length > maxListedLength &&
    Object.values(items).length === items.length &&
    !items.includes(undefined);
  if (hasOnlyItems) return undefined;
  const keys = Object.keys(items);
  const lastKey = keys[keys.length - 1]; // keys that are no indexes come last
  if (lastKey === undefined || lastKey === `${items.length - 1}`) return undefined;
  return /^(0|[1-9]\d*)$/.test(lastKey) && Number(lastKey) < items.length ? undefined : lastKey;
}
