import { beginsWithDigit, maxKeysOfShape, maxShapes } from './format.ts';
import { keyBytesOf } from './json-size.ts';

/** A list of keys. It is a node in a tree, whose children have one more key. */
export class Shape {
  readonly lastKey: string;
  readonly keyCount: number;
  /** Of its keys in JSON, each with a colon and a comma. */
  readonly keysBytes: number;
  /** The most that one of its keys adds to the path in a note. */
  readonly stepBytes: number;
  /** Whether one of its keys may be an array index. */
  readonly hasIndex: boolean;
  /** Its number in the message; -1 until a record with exactly these keys is written. */
  id = -1;
  /** Set together with `id`. */
  keys: readonly string[] = [];
  firstChild: Shape | undefined = undefined;
  readonly sibling: Shape | undefined;

  /** @param parent undefined for the shape without keys */
  constructor(parent?: Shape, lastKey = '') {
    const keyBytes = keyBytesOf(lastKey);
    this.lastKey = lastKey;
    this.keyCount = parent === undefined ? 0 : parent.keyCount + 1;
    this.keysBytes = parent === undefined ? 0 : parent.keysBytes + keyBytes + ':,'.length;
    this.stepBytes = Math.max(parent?.stepBytes ?? 0, ','.length + keyBytes);
    this.hasIndex = parent?.hasIndex === true || beginsWithDigit(lastKey);
    this.sibling = parent?.firstChild;
  }
}

/** A node with more children stands for objects whose keys are data. */
const maxChildren = 32;

/** Finds the shapes of one value's records. It only compares keys, which is faster than hashing them. */
export class ShapeTree {
  readonly #root = new Shape();
  #size = 1;

  /** Keys with which several shapes begin count once. */
  get keyCount(): number {
    return this.#size - 1;
  }

  /** @returns undefined if there are too many keys or shapes */
  find(record: object): Shape | undefined {
    let shape = this.#root;
    // Unlike Object.keys, this loop allocates nothing in V8.
    for (const key in record) {
      let child = shape.firstChild;
      let others = 0;
      for (; child !== undefined && child.lastKey !== key; child = child.sibling) others++;
      if (child === undefined) {
        if (others === maxChildren || shape.keyCount === maxKeysOfShape || ++this.#size > maxShapes)
          return undefined;
        child = shape.firstChild = new Shape(shape, key);
      }
      shape = child;
    }
    return shape;
  }
}
