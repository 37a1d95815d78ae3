/** Like the classes of decimal.js and Prisma, which `JSON.stringify` turns into strings. */
export class Decimal {
  digits = '850';

  toJSON(): string {
    return this.digits;
  }
}

class Row {
  cents = 850;
}
class Rows extends Array<number> {}

/** Values that would arrive as something else, and the words of their rejection. */
export const notPlain: [name: string, make: () => unknown, reason: string][] = [
  ['a Decimal', () => new Decimal(), 'an instance of Decimal'],
  ['a nested Decimal', () => ({ lines: new Map([['tea', [new Decimal()]]]) }), 'an instance of Decimal'],
  ['a URL', () => new URL('http://localhost/'), 'an instance of URL'],
  ['an instance without methods', () => new Row(), 'an instance of Row'],
  ['a subclass of Array', () => Rows.of(1), 'an instance of Rows'],
  ['an array with a property', () => Object.assign([1], { total: 1 }), 'a property added to Array'],
  ['an own toJSON', () => ({ toJSON: () => '850' }), 'toJSON'],
  ['a hidden toJSON', () => Object.defineProperty({}, 'toJSON', { value: () => '850' }), 'toJSON'],
];
