// For the other packages of the workspace. This entry is not packed.
export { copyMessageData } from './association/copy-message.ts';
export { machine } from './link/machine.ts';
