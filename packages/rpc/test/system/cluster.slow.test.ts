import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { CliProcess } from '@rserpool/testkit/cli-process';

test('workers of node:cluster register TCP ports of their own', async () => {
  const program = fileURLToPath(new URL('cluster-servers.mjs', import.meta.url));
  const { stdout } = await new CliProcess([], { program }).end();
  expect(new Set(stdout.match(/^tcp:.*/gm)).size).toBe(2);
});
