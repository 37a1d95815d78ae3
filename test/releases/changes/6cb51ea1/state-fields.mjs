import { outcome, start } from './shared/pool.mjs';

class Money {
  cents = 5;
  double() {}
}
class Till {
  price = null;
  set() {
    this.price = new Money();
    return 'set';
  }
  look() {
    return [this.price, this.price instanceof Money];
  }
}
const { pool, move } = await start('tills', Till);
const till = pool.session();
console.log(await outcome(till.set()), await till.look());
await move();
console.log(await till.look());

const clock = Symbol('clock');
const secrets = new WeakMap();
const classes = {
  symbol: class {
    [clock] = () => 7;
    get() {
      return this[clock]();
    }
  },
  hidden: class {
    constructor() {
      Object.defineProperty(this, 'value', { value: 7 });
    }
    get() {
      return this.value;
    }
  },
  WeakMap: class {
    constructor() {
      secrets.set(this, 7);
    }
    get() {
      return secrets.get(this);
    }
  },
};
for (const [name, Class] of Object.entries(classes))
  console.log(name, await outcome(start(name, Class).then(({ pool }) => pool.session().get())));
process.exit();
