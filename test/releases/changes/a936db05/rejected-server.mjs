// Corrects 0.5.0: a server that was rejected once stayed out of its pool after the cause had gone.
import { rejectOldServer } from './shared/deploy.mjs';
import { within } from './shared/pool.mjs';

const { old, next } = await rejectOldServer();
await next.deregister();
await within(20_000, () => old.state.phase === 'registered');
console.log('after the rollback:', old.state.phase);
process.exit();
