// A server that relies on the budget: it admits what fits, and rejects the rest without a crash.
import { importAll } from './shared/imports.mjs';

console.log('a few calls:', await importAll({ heapMb: 128, calls: 3 }));
console.log('beyond the budget, with a free heap:', await importAll({ heapMb: 320, calls: 26 }));
console.log('a flood:', await importAll({ heapMb: 128, calls: 80 }));
console.log('a heap that is half full:', await importAll({ heapMb: 128, ownHeapMb: 70, calls: 10 }));
console.log(
  "Node 24's young generation:",
  await importAll({ heapMb: 128, semiSpaceMb: 64, ownHeapMb: 50, calls: 16 }),
);
