import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

const start = (args, within = []) =>
  spawn('env', [...within, process.execPath, process.argv[2], ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });

export const service = (...args) => once(start([...args, '--json']).stdout, 'data');

export async function run(args, within) {
  const child = start(['run', ...args], within);
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  return { code, output };
}
