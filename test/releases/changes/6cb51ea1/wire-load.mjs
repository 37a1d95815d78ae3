// Corrects 0.1.0: it refused the loads of programs of the early 0.1.0.
import { outcome, start } from './shared/pool.mjs';

const starting = start('greeter', { hello() {} }, { policy: { name: 'least-used', load: 50 } });
console.log(await outcome(starting.then(({ server }) => server.state.policy.load)));
process.exit();
