// Does what docs/guide.md and the package's README show, in their order: saves the programs, runs the commands, compares the output.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));
const machines = ['10.0.0.1', '10.0.0.2'];

/** One machine that has the addresses of all: the well-known ports of the real one may be in use. */
const place = `rserpool-guide-${process.pid}`;
const ip = (...args: string[]): boolean => spawnSync('ip', args).status === 0;
const hasPlace = ip('netns', 'add', place);

interface Program {
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  output: string;
}

const running: Program[] = [];
/** Those that are alive. */
let servers: Program[] = [];
let serverCommand = '';
const exported: string[] = [];

describe.skipIf(lacks(hasPlace ? undefined : 'following the guide takes Linux, root and iproute2'))(
  'a reader who follows the instructions',
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'rserpool-guide-'));

    beforeAll(() => {
      ip('-n', place, 'link', 'set', 'lo', 'up');
      for (const address of machines) ip('-n', place, 'addr', 'add', `${address}/32`, 'dev', 'lo');
      symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
    });

    afterAll(async () => {
      await endAll();
      ip('netns', 'del', place);
      rmSync(directory, { recursive: true });
    });

    async function endAll(): Promise<void> {
      for (const { child } of running) child.kill('SIGKILL');
      await Promise.all(running.splice(0).map(({ ended }) => ended));
      servers = [];
    }

    function start(command: string): Program {
      const shell = `exec env ${exported.join(' ')} ${command.replace(/^npx /, 'node_modules/.bin/')}`;
      const child = spawn('ip', ['netns', 'exec', place, 'bash', '-c', shell], { cwd: directory });
      const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
      const program: Program = { child, ended, output: '' };
      child.stdout.on('data', (data) => (program.output += String(data)));
      child.stderr.on('data', (data) => (program.output += String(data)));
      running.push(program);
      return program;
    }

    /** Registrars and servers stay; everything else ends, and well. */
    async function run(command: string): Promise<string> {
      if (command.startsWith('export ')) {
        exported.push(command.replace('export ', ''));
        return '';
      }
      if (command.endsWith('server.mjs')) serverCommand = command;
      const program = start(command);
      if (/rserpool registrar|server\.mjs/.test(command)) {
        await expect.poll(() => program.output, { timeout: 30_000 }).toMatch(/ ready: |^serving /m);
        if (command.includes('server')) servers.push(program);
        return '';
      }
      if (command.includes('client.mjs')) await replaceServersOf(program);
      expect(await program.ended, `${command}: ${program.output}`).toBe(0);
      return program.output;
    }

    /** A client that works for a while loses its server: while the client is stopped, one new server replaces all others. */
    async function replaceServersOf(client: Program): Promise<void> {
      await expect.poll(() => client.output, { timeout: 30_000 }).toMatch(/^3 apples|^Hello/m);
      if (client.output.startsWith('Hello')) return;
      client.child.kill('SIGSTOP');
      const old = servers.splice(0);
      await run(serverCommand);
      for (const { child } of old) child.kill('SIGKILL');
      client.child.kill('SIGCONT');
      await client.ended;
      expect(client.output).toMatch(/continuing at another one\n(.+\n)*50 apples\n$/);
    }

    test.each(['packages/rserpool/README.md', 'docs/guide.md'])('%s', { timeout: 240_000 }, async (page) => {
      await endAll();
      const text = readFileSync(join(root, page), 'utf8');
      let output = '';
      for (const { 1: language = '', 2: code = '', index } of text.matchAll(/```(\w+)\n([\s\S]*?)```/g)) {
        if (language === 'js') {
          const names = [...text.slice(0, index).matchAll(/`(\w+\.mjs)`/g)];
          writeFileSync(join(directory, names.at(-1)?.[1] ?? ''), code);
        } else if (language === 'sh') {
          for (const command of code.trim().split('\n')) output = await run(command);
        } else if (language === 'text') expect(shape(output)).toBe(shape(code));
      }
    });
  },
);

/** Without what differs each time: numbers, and which registrar has an element. */
function shape(output: string): string {
  const lines = output.replace(/0x\w+( \(this\))?|\d+(\.\d+)?/g, '#').replace(/ +/g, ' ');
  return [...new Set(lines.trim().split('\n'))].join('\n');
}
