// For the other packages of the workspace. This entry is not packed.
export { AsyncContext } from './link/async-context.ts';
export { compatibilityAdvice } from './removed-options.ts';
export { copyMessageData } from './association/copy-message.ts';
export { beginsEpisode } from './link/episodes.ts';
export { emitWarning, printToConsole } from './link/standard-error.ts';
export { EventDispatcher } from './socket/event-dispatcher.ts';
export { Inbox } from './socket/inbox.ts';
export { LateSends } from './socket/late-sends.ts';
export { machine } from './link/machine.ts';
export { onAbort } from './socket/on-abort.ts';
