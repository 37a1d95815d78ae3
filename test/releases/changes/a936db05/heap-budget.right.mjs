// A server that relies on the budget: it admits what fits, and rejects the rest without a crash.
import { importAll } from './shared/imports.mjs';

console.log('a few calls:', await importAll({ heapMb: 128, calls: 3 }));
console.log('beyond the budget, with a free heap:', await importAll({ heapMb: 512, calls: 80 }));
console.log('a flood:', await importAll({ heapMb: 256, calls: 150 }));
console.log('a heap that is half full:', await importAll({ heapMb: 256, ownHeapMb: 170, calls: 50 }));
