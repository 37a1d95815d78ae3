// Corrects 0.3.0: a server whose `load` was async reported 0 for ever.
import { start, until } from './shared/calls.mjs';

const handlers = { hello() {} };
const { server } = await start('async', handlers, { load: async () => 0.9 });
const { server: control } = await start('plain', handlers, { load: () => 0.9 });
await until(() => control.state.policy.load > 0.75);
console.log('the server reports that it is busy:', server.state.policy.load > 0.3);
process.exit();
