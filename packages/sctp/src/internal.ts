// For the other packages of the workspace. This entry is not packed.
export { compatibilityAdvice } from './removed-options.ts';
export { copyMessageData } from './association/copy-message.ts';
export { machine } from './link/machine.ts';
