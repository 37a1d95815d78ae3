// `rserpool/internal`: plumbing for the other packages of this repository. It is not packed, so it may change freely.
export { portProblem } from './port-probe.ts';
export type { ServerAddress } from './port-probe.ts';
export { emptyGuardText, isEmptyGuard, readVariable, severalValues, variableName } from './variables.ts';
