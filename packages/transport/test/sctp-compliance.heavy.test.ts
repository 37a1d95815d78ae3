import { transportCompliance } from '@rserpool/testkit';
import { describe, it } from 'vitest';
import { sctpWorld } from './support/sctp-world.ts';

// Some tests wait for ten seconds of silence, so they do it side by side.
const runner = { describe: describe.concurrent, it };
transportCompliance('SCTP over UDP', sctpWorld, runner);
