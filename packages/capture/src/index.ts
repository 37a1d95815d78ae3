export * from './capture-writer.ts';
export * from './capture-limits.ts';
export type { CaptureNote } from './captured-packet.ts';
export * from './captured-message.ts';
export { CaptureDecoder, decodeCapture } from './decode-capture.ts';
export type { DecodedMessage } from './decode-capture.ts';
export * from './read-messages.ts';
