// Which sources a start of the built command loads.
import { readdirSync, readFileSync } from 'node:fs';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { afterEach, expect, test, vi } from 'vitest';

afterEach(() => void vi.unstubAllEnvs());

/** A debugger that attaches learns of all scripts that the process has parsed. */
const scriptReporter = `
import { Session } from 'node:inspector';
process.on('exit', () => {
  const session = new Session();
  session.connect();
  const urls = [];
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  console.error(JSON.stringify(urls.filter((url) => url.includes('/dist/bundle/') && url.startsWith('file:'))));
});`;

async function sourcesLoadedBy(line: string): Promise<string[]> {
  const nodeOptions = ['--import', `data:text/javascript,${encodeURIComponent(scriptReporter)}`];
  const command = new CliProcess(line.split(' '), { nodeOptions });
  await command.end();
  const chunks = JSON.parse(await command.line('["file:', 'stderr')) as string[];
  // esbuild names the source of each part in a comment.
  const sourcesIn = (url: string): string[] =>
    readFileSync(new URL(url), 'utf8').match(/(?<=^\/\/ )packages\/\S+$/gm) ?? [];
  return [...new Set(chunks.flatMap(sourcesIn))];
}

async function commandsLoadedBy(line: string): Promise<string[]> {
  const sources = await sourcesLoadedBy(line);
  return sources.flatMap((path) => /(?<=^packages\/cli\/src\/commands\/).+/.exec(path) ?? []).sort();
}

test.each([
  ['--version', []],
  ['--help', []],
  ['registrar --help', ['registrar.ts']],
  ['help run', ['run.ts']],
])('"rserpool %s" loads the commands %j', async (line, files) => {
  expect(await commandsLoadedBy(line)).toEqual(files);
});

test('the variables of other commands and of the library load no other command', async () => {
  vi.stubEnv('RSERPOOL_REGISTRAR', '127.0.0.1');
  vi.stubEnv('RSERPOOL_KEY', 'unused');
  vi.stubEnv('RSERPOOL_TRANSPORT', 'tcp');
  expect(await commandsLoadedBy('status --listen 127.0.0.1:0 --for 0')).toEqual(['status.ts']);
});

test('completion loads all commands', async () => {
  const all = readdirSync(new URL('../src/commands', import.meta.url)).sort();
  expect(await commandsLoadedBy('completion bash')).toEqual(all);
});

test('a registrar does not load RPC, as a call does', async () => {
  const rpc: unknown = expect.stringContaining('/rpc-engine/');
  expect(await sourcesLoadedBy('call --help')).toContainEqual(rpc);
  expect(await sourcesLoadedBy('registrar --help')).not.toContainEqual(rpc);
});
