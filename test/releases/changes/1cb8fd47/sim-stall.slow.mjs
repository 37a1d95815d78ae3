// A policy needs 35 s to load.
import { writeFileSync } from 'node:fs';
import { start } from './shared/run.mjs';

writeFileSync(
  'slow.mjs',
  `import { existsSync, writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
if (!isMainThread && !existsSync('cache')) {
  await new Promise((done) => setTimeout(done, 35_000));
  writeFileSync('cache', '');
}
export default {
  name: 'slow',
  type: 0x80000002,
  accepts: () => true,
  createOrder(host, members = new Set()) {
    return {
      add: (member) => members.add(member),
      update() {},
      remove: (member) => members.delete(member),
      select: () => [[...members][host.randomUint32() % members.size]],
    };
  },
};`,
);
const { exitCode, stderr } = await start('sim', 'run', '--quick', '--vary', 'policy=./slow.mjs').ended;
console.log({ exitCode, hasStalled: stderr.includes('--stall-timeout') });
