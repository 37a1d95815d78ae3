// What the simulator shares with the service on real sockets.
export { loadPolicyModule } from '../policy-module.ts';
export { readPolicySource } from '../policy-parameters.ts';
export type { ElementStatus, PolicyModule } from '@rserpool/pool';
export { jobCookie } from './job.ts';
export type { Job, JobMessageType } from './job.ts';
export { arrivalsOf, JobQueue } from './job-queue.ts';
export type { Arrival, QueuedJob } from './job-queue.ts';
export { rejectionPauseMs, RequestedJob } from './requested-job.ts';
export type { JobTimeouts, PoolLink } from './requested-job.ts';
export { ServedJob } from './served-job.ts';
export type { JobElement, UserLink } from './served-job.ts';
export { SharedProcessor } from './shared-processor.ts';
