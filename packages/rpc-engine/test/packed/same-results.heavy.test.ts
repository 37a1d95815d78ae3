import { test } from 'vitest';
import { sameResults } from './same-results.ts';

test.each(Object.entries(sameResults))('%s', (_, check) => check());
