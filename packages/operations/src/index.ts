// What the command uses. Programs get `rserpool/operations`, which is operations.ts.
export { componentIdText, StatusBoard, statusColumns } from './component-status/status-board.ts';
export { receiveStatus } from './component-status/status-receiver.ts';
export { reportStatus, reportUserStatus, sessionsText } from './component-status/status-reporter.ts';
export type { ComponentStatus, StatusReporter } from './component-status/status-reporter.ts';
export type { KeyReport } from './keys/key-report.ts';
export { updateKeys } from './keys/update-keys.ts';
export { OperationError } from './operation-error.ts';
export { serverText, steerServers } from './registrar-view/drain-servers.ts';
export { descriptionTexts, isFit, stateCounts, userAddressText } from './registrar-view/registrar-view.ts';
export type { RegistrarView, ServerEntry } from './registrar-view/registrar-view.ts';
export { Registrars, withoutAsapPort } from './registrar-view/registrars.ts';
export { answerTimeoutMs, orderTimeoutsMs } from './servers.ts';
export { type OpenWatch, openWatch, type WatchOptions } from './watch/open-watch.ts';
