// The one command of docs/rserpool/papers.md whose failure detection needs an idle machine. papers-page.slow.test.ts has the others.
import { test } from 'vitest';
import { expectLastLine } from './papers-page.ts';

test('ATNAC: the demo ends as the page says', () => expectLastLine('ATNAC'));
