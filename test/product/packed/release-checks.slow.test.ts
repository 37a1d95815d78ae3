// The scripts that stand between a tag and its publication.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-release-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function node(args: string[], cwd: string, env = process.env): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd, env }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, output: stdout + stderr }),
    );
  });
}

const home = 'https://example.org/owner/name';

test.each([
  ['v1.2.3', `git+${home}.git`, 0, /^$/],
  ['v1.2.3', undefined, 1, /repository\.url in package\.json is missing.*CONTRIBUTING/],
  ['v1.2.3', `git+${home}-fork.git`, 1, /provenance needs/],
  ['v1.2.4', `git+${home}.git`, 1, /has version 1\.2\.3/],
])('the check of tag %s with repository %s exits with %i', async (tag, url, code, output) => {
  const tree = newFolder();
  writeFileSync(join(tree, 'package.json'), JSON.stringify({ repository: url && { url } }));
  for (const name of ['rserpool', 'sctp', 'opentelemetry']) {
    mkdirSync(join(tree, 'packages', name), { recursive: true });
    writeFileSync(join(tree, 'packages', name, 'package.json'), '{ "version": "1.2.3" }');
  }
  const result = await node([join(root, 'scripts/check-release.js'), tag, home], tree);
  expect(result.output).toMatch(output);
  expect(result.code).toBe(code);
});

test.each([
  ['fails for a bundled development dependency', 'preact', 200, 1, 'preact (bundled), low: Planted'],
  ['only reports a package that is not shipped', 'vega', 200, 0, 'vega (not shipped), low: Planted'],
  ['fails if the registry rejects it', 'preact', 405, 2, 'nothing was checked'],
])('the audit %s', async (_what, name, status, code, output) => {
  const advisory = { id: 1, title: 'Planted', url: home, severity: 'low', vulnerable_versions: '*' };
  const registry = createServer((request, response) => {
    if (request.url?.endsWith('/advisories/bulk') === true)
      response.writeHead(status).end(JSON.stringify({ [name]: [advisory] }));
    else response.writeHead(404).end('{}');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void registry.close());
  await once(registry, 'listening');
  const result = await node(['scripts/audit-bundled.ts'], root, {
    PATH: process.env['PATH'],
    HOME: newFolder(), // keeps the planted advisory out of npm's cache
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_noproxy: '127.0.0.1',
  });
  expect(result.output).toContain(output);
  expect(result.code).toBe(code);
});

test.each([
  ['1.2.3', 'latest'],
  ['1.2.3-rc.1', 'next'],
])("the workflow's last step stages version %s with the tag %s", async (version, distTag) => {
  const workflow = readFileSync(join(root, '.github/workflows/release.yml'), 'utf8');
  const script = workflow.slice(workflow.lastIndexOf('run: |') + 'run: |'.length);
  const emptyRegistry = createServer((_request, response) => response.writeHead(404).end('{}'));
  onTestFinished(() => void emptyRegistry.close());
  await once(emptyRegistry.listen(0, '127.0.0.1'), 'listening');
  const cwd = newFolder();
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ name: 'sample', version }));
  const env = {
    PATH: process.env['PATH'],
    HOME: cwd,
    PACKAGE: 'sample',
    GITHUB_REF_NAME: `v${version}`,
    npm_config_registry: `http://127.0.0.1:${(emptyRegistry.address() as AddressInfo).port}`,
    npm_config_noproxy: '127.0.0.1',
    npm_config_update_notifier: 'false',
  };
  const run = promisify(execFile);
  await run('npm', ['pack'], { cwd, env });

  // Provenance needs GitHub's identity, so only a dry run works elsewhere.
  const { stderr } = await run('bash', ['-ec', script], { cwd, env: { ...env, npm_config_dry_run: 'true' } });
  expect(stderr).toMatch(new RegExp(`Staging to \\S+ with tag ${distTag} and public access`));
});
