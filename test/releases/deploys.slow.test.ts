// Shows that the generated programs find the faults that these releases had.
import { oldLibrary } from '../../packages/rserpool/test/old-library.ts';
import { testSample } from './deploys/sample.ts';

testSample({ '0.5.0': await oldLibrary('a936db05'), '0.6.0': await oldLibrary('8e584990') });
