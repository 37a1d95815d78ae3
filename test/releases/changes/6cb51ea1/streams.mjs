import { all, start } from './shared/pool.mjs';

class Queue {
  items = [1, 2];
  async *take() {
    yield* this.items.splice(0);
  }
  left() {
    return this.items;
  }
}
const results = [];
const around = (_, next) => next().then((result) => (results.push(result), result));
const queue = (await start('queues', Queue, { around })).pool.session();
console.log('taken', await all(queue.take()), 'left', await queue.left());
console.log('the hook got', Object.prototype.toString.call(results[0]));
process.exit();
