import { Registrar } from 'rserpool';
import { readFileSync } from 'node:fs';
import './shared/network-card.mjs';

await Registrar.start({ announce: {}, transport: 'tcp' });
const sockets = ['tcp', 'tcp6'].map((table) => readFileSync(`/proc/net/${table}`, 'utf8')).join('');
console.log('port 3863 is open on all interfaces:', / 0+:0F17 /.test(sockets));
process.exit();
