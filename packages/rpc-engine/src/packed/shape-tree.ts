import { maxKeysOfShape, maxShapes } from './format.ts';

/** A list of keys. It is a node in a tree, whose children have one more key. */
export class Shape {
  readonly lastKey: string;
  /** Its number in the message; -1 until a record with exactly these keys is written. */
  id = -1;
  /** Of each key in JSON, with its quotes. Set together with `id`. */
  keyBytes: readonly number[] = [];
  firstChild: Shape | undefined = undefined;
  readonly sibling: Shape | undefined;

  constructor(lastKey: string, sibling: Shape | undefined) {
    this.lastKey = lastKey;
    this.sibling = sibling;
  }
}

/** A node with more children stands for objects whose keys are data. */
const maxChildren = 32;

/** Finds the shapes of one value's records. It only compares keys, which is faster than hashing them. */
export class ShapeTree {
  readonly #root = new Shape('', undefined);
  #size = 1;

  /** @returns undefined if there are too many keys or shapes */
  find(keys: readonly string[]): Shape | undefined {
    if (keys.length > maxKeysOfShape) return undefined;
    let shape = this.#root;
    for (const key of keys) {
      let child = shape.firstChild;
      let others = 0;
      for (; child !== undefined && child.lastKey !== key; child = child.sibling) others++;
      if (child === undefined) {
        if (others === maxChildren || ++this.#size > maxShapes) return undefined;
        child = shape.firstChild = new Shape(key, shape.firstChild);
      }
      shape = child;
    }
    return shape;
  }
}
