// The small parts, which the command needs before it knows whether a demo will run. Each demo has an entry of its own.
export { type DemoStep, eventJson, stepSentence } from './demo-progress.ts';
export { type DemoEnd, type DemoMove, demoProblems } from './demo-result.ts';
export { type Invitation, invitationText, parseInvitation } from './invitation.ts';
