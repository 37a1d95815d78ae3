// Corrects 0.3.0: with `declaration`, the compiler refused an exported server whose methods use an interface that is not exported.
import { compile } from './shared/types.mjs';

compile({
  handlers: `interface Price { readonly cents: number; currency?: 'EUR' | 'NOK'; rate: 0 | 19 }
    interface Line { sku: string; prices: Price[]; at: Date | null; pair: [boolean, Price]; photo: Buffer; note: unknown }
    export class Cart {
      private lines: Line[] = [];
      add(line: Line) { return line; }
      async bySku(line?: Line) { return new Map<string, Set<Price>>(); }
      async *all() { yield* this.lines; }
      put(input: { parts: AsyncIterable<Line>; more: Record<string, Price> }) {}
    }
    export const prices = { of: (line: Line) => line.prices };

    enum Colour { red }
    enum Size { small = 's' }
    declare const brand: unique symbol;
    interface Branch { branches: Branch[] }
    export interface Paint { colour: Colour }
    export interface Shirt { size: Size }
    export interface Stock { counts: Record<Size, number> }
    export interface User { id: string & { [brand]: true } }
    export interface Tagged { [brand]?: never; name: string }
    export interface Tree { root: Branch }
    export const named = { a(_: Paint) {}, b(_: Shirt) {}, c(_: User) {}, d(_: Tree) {}, e(_: Tagged) {}, f(_: Stock) {} };`,
  hidden: `import { serve } from 'rserpool';
    import { Cart, prices } from './handlers.js';
    export const carts = await serve('p', Cart);
    export const start = () => serve('p', prices, { methods: ['of'] });`,
  // These cannot be spelt out, and must keep their names.
  named: `import { serve } from 'rserpool';
    import { named } from './handlers.js';
    export const server = await serve('p', named);`,
});
