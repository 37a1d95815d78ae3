// Names of the first release. docs/reference/older-releases.md lists them.
import type { CaptureOptions } from './read-messages.ts';

/** @deprecated Use {@link CaptureOptions}. */
export type DecodeCaptureOptions = CaptureOptions;
