// Starts nginx and two gateways. nginx serves two files, and passes /api/ on: the chat has no route of its own.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

export interface FrontDoor {
  readonly url: string;
  /** Kills one gateway after the other, and starts each again. */
  killGateways(): Promise<void>;
}

const command = fileURLToPath(new URL('../../../../packages/cli/bin/rserpool.js', import.meta.url));

const configurationOf = (folder: string, port: number): string => `
  daemon off;
  master_process off;
  pid nginx.pid;
  events {}
  http {
    access_log off;
    ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path tmp;`).join(' ')}
    types { text/html html; text/javascript js; }
    upstream gateways {
      server "unix:${folder}/1.sock" max_fails=0;
      server "unix:${folder}/2.sock" max_fails=0;
    }
    server {
      listen 127.0.0.1:${port};
      root public;
      location /api/ { proxy_pass http://gateways/v1/calls/; }
    }
  }`;

/** @param adopt gets each process, to end it with this one */
export async function startFrontDoor(
  env: NodeJS.ProcessEnv,
  adopt: (child: ChildProcess) => void,
): Promise<FrontDoor> {
  const folder = mkdtempSync(join(tmpdir(), 'chat-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  const outfile = join(folder, 'public/rserpool-browser.js');
  const stdin = {
    contents: "export * from 'rserpool/rpc/browser';",
    resolveDir: fileURLToPath(new URL('.', import.meta.url)),
  };
  await build({ stdin, outfile, bundle: true, format: 'esm' });
  copyFileSync(new URL('page.html', import.meta.url), join(folder, 'public/index.html'));

  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  writeFileSync(join(folder, 'nginx.conf'), configurationOf(folder, port));
  const withSbin = { ...env, PATH: `${env['PATH'] ?? ''}:/usr/sbin` };
  const nginx = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'error.log'], {
    env: withSbin,
    stdio: 'inherit',
  });
  adopt(nginx);
  await once(nginx, 'spawn').catch((cause: unknown) => {
    throw new Error('the chat needs nginx: install it', { cause });
  });
  while (!existsSync(join(folder, 'nginx.pid'))) {
    if (nginx.exitCode !== null) throw new Error('nginx has ended before it was ready');
    await sleep(20);
  }

  async function startGateway(number: number): Promise<ChildProcess> {
    const socket = join(folder, `${number}.sock`);
    rmSync(socket, { force: true });
    const options = [
      '--public-pool',
      'chats',
      '--allow-origin',
      origin,
      '--http-name',
      'gateways',
      '--listen',
      socket,
    ];
    const child = spawn(process.execPath, [command, 'gateway', 'chats', '--log-level', 'error', ...options], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    adopt(child);
    return new Promise((resolve, reject) => {
      child.stdout.once('data', () => resolve(child));
      child.once('exit', () => reject(new Error('a gateway has ended before it was ready')));
    });
  }

  const gateways = await Promise.all([1, 2].map(startGateway));
  return {
    url: `${origin}/`,
    async killGateways() {
      for (const [index, gateway] of gateways.entries()) {
        gateway.kill('SIGKILL');
        await once(gateway, 'exit');
        gateways[index] = await startGateway(index + 1);
      }
    },
  };
}

/** nginx cannot choose one itself. */
async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
