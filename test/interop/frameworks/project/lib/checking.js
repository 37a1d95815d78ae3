// What the checks share.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar, serve } from 'rserpool/rpc';
import { registrarOptions, serverOptions } from './network.js';
import { Order } from './order.js';

export const registrar = await Registrar.start(registrarOptions);
process.env.RSERPOOL_REGISTRAR = registrar.asapAddress;

/** The commands of docs/rpc/frameworks.md that contain this text, with what they print. */
export function shownCommands(text) {
  const all = JSON.parse(readFileSync('commands.json', 'utf8'));
  const commands = all.filter(({ command }) => command.includes(text));
  assert.notEqual(commands.length, 0, `the page has no command '${text}'`);
  return commands;
}

/** The identifiers of a pool's servers. */
export function membersOf(pool) {
  const { elements = [] } = registrar.state.pools.find(({ handle }) => handle === pool) ?? {};
  return elements.map(({ elementId }) => elementId);
}

export async function until(condition) {
  while (!(await condition())) await sleep(50);
}

/** In one step, so that no watcher reads half a file. */
export function setVersion(version) {
  writeFileSync('version.new', `export const version = ${version};\n`);
  renameSync('version.new', 'lib/version.js');
}

/**
 * Edits what reloaded.js imports. Each time, only its two new servers and its new client's connection may remain.
 * @param load gives the report of reloaded.js
 * @param onEdit tells the development server, if it does not watch the files
 */
export async function checkReloads(load, onEdit = () => undefined) {
  const steady = await serve('steady', Order, serverOptions(['add']));
  let report = await load();
  assert.equal(report.ids.length, 2);
  for (const version of [2, 3, 4]) {
    const old = report.ids;
    setVersion(version);
    onEdit();
    await until(async () => (report = await load()).version === version);
    assert.deepEqual(
      membersOf('versions').filter((id) => old.includes(id)),
      [],
    );
    console.log(`version ${version} runs; waiting for a pool of two, and for the old client to rest`);
    await until(() => membersOf('versions').length === 2 && steady.sessions.size <= 1);
  }
}

/** Runs Node. `ended` gives the signal or the exit code, and `printed` waits for a line. */
export function start(...args) {
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'close').then(([code, signal]) => signal ?? code);
  const lines = [];
  createInterface(child.stdout).on('line', (line) => lines.push(line));
  let isOver = false;
  void ended.then(() => (isOver = true));
  async function printed(pattern) {
    await until(() => isOver || lines.some((line) => pattern.test(line)));
    const match = pattern.exec(lines.join('\n'));
    if (match === null) throw new Error(`${args.join(' ')} did not print ${pattern}:\n${lines.join('\n')}`);
    return match[0];
  }
  return { child, ended, printed };
}
