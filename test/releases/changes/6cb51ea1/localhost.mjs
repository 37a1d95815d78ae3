import './shared/network-card.mjs';
import { start } from './shared/pool.mjs';

const { server } = await start('greeter', { hello() {} }, { registrars: ['localhost'] });
console.log('reachable from other hosts:', /10\.9\.0\.1|0\.0\.0\.0/.test(server.address));
process.exit();
