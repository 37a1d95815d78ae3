import { olderReleases } from '@rserpool/testkit/releases';
import { afterAll } from 'vitest';
import { testProgramsOf } from './programs.ts';
import { cleanUp } from './project.ts';

afterAll(cleanUp);

for (const name of olderReleases) await testProgramsOf(name);
