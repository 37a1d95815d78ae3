// A server that reacts to its rejection: it gets one event, and adopts the pool's new policy. A new server still fails to start.
import { setTimeout as sleep } from 'node:timers/promises';
import { rejectOldServer } from './shared/deploy.mjs';
import { startServer, within } from './shared/pool.mjs';

const { registrar, old, events } = await rejectOldServer();
await sleep(2_000);
console.log(events, old.state.phase, old.status.state);
old.updatePolicy({ name: 'random' });
await within(60_000, () => old.state.phase === 'registered');
console.log(old.state.phase, registrar.servers.length);
console.log(await startServer('late', registrar).catch(({ code }) => code));
process.exit();
