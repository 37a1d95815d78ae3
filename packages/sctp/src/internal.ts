// For the other packages of the workspace. This entry is not packed.
export { AsyncContext } from './link/async-context.ts';
