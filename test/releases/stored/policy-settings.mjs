// node policy-settings.mjs          prints a configuration file with a custom policy for each command that takes one since 0.5.0
// node policy-settings.mjs FILE     starts each command with its file under `stored`, and prints what the policy's module is given
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';

const command = 'node_modules/@rserpool/cli/bin/rserpool.js';
const policyEntry = 'policy-module: ./policy.mjs:choices=3\n';
const clients = [
  'calcapp',
  'call Web add',
  'dns Web',
  'fractal',
  'gateway Web',
  'ping',
  'proxy Web --listen 8000',
  'resolve Web',
  'sara dispatcher',
  'terminal',
];
const configurations = {
  'register Web tcp:8080': `${policyEntry}capacity: 2.5\nmax-sessions: 40\nsessions-command: echo 7\n`,
  ...Object.fromEntries(clients.map((words) => [words, policyEntry])),
};

const policy = `
  export const parameters = { choices: 2 };
  export default ({ choices }) => {
    console.error('created', choices);
    return {
      name: 'choices',
      type: 0x80000010,
      report({ sessions, maxSessions, capacity }) {
        if (sessions > 0) console.error('reported', choices, sessions, maxSessions, capacity);
        return new Uint8Array(4);
      },
      accepts: () => true,
      createOrder: () => ({ add() {}, update() {}, remove() {}, select: () => [] }),
    };
  };`;

/** @returns the first line of the command's log that begins with `prefix`, or else the whole log */
async function start(words, configuration, prefix) {
  const path = `${words.split(' ')[0]}.yaml`;
  writeFileSync(path, configuration);
  const child = spawn(process.execPath, [command, ...words.split(' '), '--config', path]);
  const log = [];
  for await (const line of createInterface(child.stderr)) {
    if (line.startsWith(prefix)) return { child, line };
    log.push(line);
  }
  return { child, line: log.join('\n') };
}

async function startAll(stored) {
  writeFileSync('policy.mjs', policy);
  createServer((socket) => socket.destroy()).listen(8080);
  await start('registrar', policyEntry, 'created');
  const seen = {};
  for (const [words, configuration] of Object.entries(stored)) {
    const { child, line } = await start(
      words,
      configuration,
      words.startsWith('register') ? 'reported' : 'created',
    );
    child.kill('SIGKILL');
    seen[words] = line;
  }
  return seen;
}

const file = process.argv[2];
const output =
  file === undefined ? configurations : await startAll(JSON.parse(readFileSync(file, 'utf8')).stored);
process.stdout.write(JSON.stringify(output), () => process.exit());
