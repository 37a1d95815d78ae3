// Follows docs/tools/http-gateway.md with its own files and commands. Only ports and time limits differ, and esbuild stands in for Vite.
import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { buildSync } from 'esbuild';
import type { Page } from 'playwright-core';
import { Registrar } from 'rserpool';
import { filesOn, printingCommandsOn, textOf } from './recipes.ts';

/** From here 'rserpool' is the build. From the repository's root it would be the packed copy, which may be old or missing. */
const folder = fileURLToPath(new URL('../..', import.meta.url));
const shownGateway = '127.0.0.1:8500';

export async function checkBrowserRecipe(page: Page): Promise<void> {
  const files = filesOn('tools/http-gateway.md');
  const site = createServer(({ url }, response) => {
    const [type, name] = url === '/main.js' ? ['text/javascript', 'main.js'] : ['text/html', 'index.html'];
    response.setHeader('content-type', type).end(files.get(name));
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const env = {
    ...process.env,
    RSERPOOL_REGISTRAR: registrar.asapAddress,
    RSERPOOL_KEY: '5a'.repeat(32),
    no_proxy: '*',
  };
  const [first, [gateway, address]] = await Promise.all([startServer(env), startGateway(env, origin)]);
  files.set('main.js', bundled(files.get('main.js') ?? '', address));

  const click = async (): Promise<string | null> => {
    await page.evaluate("document.querySelector('output').value = ''");
    await page.getByRole('button').click();
    return page.locator('output:not(:empty)').textContent();
  };
  await page.goto(origin);
  assert.deepEqual([await click(), await click()], ['1 apples', '2 apples']);
  await page.reload();
  await first.stop('SIGTERM');
  const second = await startServer(env);
  assert.equal(await click(), '3 apples');

  const cwd = mkdtempSync(join(tmpdir(), 'rserpool-browser-'));
  const commands = printingCommandsOn('tools/http-gateway.md');
  assert.notEqual(commands.length, 0);
  for (const { command, output } of commands) {
    const { stdout } = await promisify(exec)(command.replace(shownGateway, address), { cwd, env });
    assert.equal(stdout.trim(), output);
  }
  rmSync(cwd, { recursive: true });
  await Promise.all([second.stop('SIGKILL'), gateway.stop('SIGKILL'), registrar.stop()]);
  site.close();
}

async function startServer(env: NodeJS.ProcessEnv): Promise<Subprocess> {
  const shown = filesOn('rpc/frameworks.md').get('order-server.mjs') ?? '';
  const code = shown.replace('methods:', 'timeoutMs: Infinity, methods:');
  const server = new Subprocess([process.execPath, '--input-type=module', '--eval', code], {
    cwd: folder,
    env,
  });
  await server.stdout.find((line) => line === 'serving orders');
  return server;
}

/** @returns the process, and its address */
async function startGateway(env: NodeJS.ProcessEnv, origin: string): Promise<[Subprocess, string]> {
  const [, shown = ''] = / rserpool (gateway orders .*)$/m.exec(textOf('tools/http-gateway.md')) ?? [];
  const args = `${shown.replace('http://localhost:5173', origin)} --listen 127.0.0.1:0 --timeout 1h`.split(
    ' ',
  );
  const gateway = new Subprocess([process.execPath, '../packages/cli/bin/rserpool.js', ...args], {
    cwd: folder,
    env,
  });
  const address = /127\.0\.0\.1:\d+/;
  return [gateway, address.exec(await gateway.stdout.find((line) => address.test(line)))?.[0] ?? ''];
}

function bundled(code: string, gatewayAddress: string): string {
  const contents = code
    .replace(shownGateway, gatewayAddress)
    .replace("/orders')", "/orders', { timeoutMs: 3_600_000 })");
  const { outputFiles } = buildSync({
    stdin: { contents, resolveDir: folder },
    bundle: true,
    format: 'esm',
    write: false,
  });
  return outputFiles[0]?.text ?? '';
}
