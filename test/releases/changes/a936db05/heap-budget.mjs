// Corrects 0.5.0: a server rejected calls as overloaded although most of its heap was free.
import { importAll } from './shared/imports.mjs';

console.log('a small heap:', await importAll({ heapMb: 128, calls: 6 }));
console.log('a large Buffer:', await importAll({ heapMb: 256, bufferMb: 130, calls: 18 }));
