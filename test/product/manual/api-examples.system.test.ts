// Compiles every `@example` of the source as an application would: under `strict`, against the packed types in dist/npm.
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** The declarations that must have an example, by the file or folder below `packages` that holds them. */
const mainDeclarations = {
  'rpc/src/calls': ['CallError', 'step', 'stream'],
  'rpc/src/server': ['serve'],
  'rpc/src/client': ['connect'],
  'rpc/src/testing': ['testPool'],
  'rpc/src/relay': ['handler'],
  'rpc/src/browser': ['connect'],
  'pool/src': ['RSerPoolError', 'PolicyModule', 'SecurityOptions'],
  'pool/src/registrar': ['start'],
  'pool/src/pool-element': ['register', 'drain', 'ServedSession'],
  'pool/src/pool-user': ['PoolUser', 'openSession', 'resolve', 'watch', 'Session', 'request'],
  'gateway/src/agent.ts': ['PoolAgent', 'poolConnector'],
  'operations/src': ['listServers', 'drainServers', 'resumeServers', 'makeCredentials'],
  'simulator/src': ['simulate', 'runExperiment'],
  'sctp/src/socket': ['SctpSocket', 'connect', 'SocketAssociation'],
};

interface Example {
  /** The path below `packages`. */
  readonly file: string;
  /** The line on which the doc comment begins. */
  readonly line: number;
  /** The name of the declaration that follows the comment. */
  readonly name: string;
  /** The contents of the example's `ts` blocks. */
  readonly blocks: readonly string[];
}

const declaredName =
  /^(?:\s|\/\/.*|\/\*[\s\S]*?\*\/|(?:export|declare|static|async|readonly|function|class|interface|type|const) |\*)*(\w+)/;

function examplesIn(file: string): Example[] {
  const source = readFileSync(join(root, 'packages', file), 'utf8');
  return [...source.matchAll(/^ *\/\*\*.*?\*\//gms)].flatMap(({ 0: comment, index }) => {
    const [, ...texts] = comment.replace(/^ *\* ?/gm, '').split(/@example\b/);
    return texts.map((text) => ({
      file,
      line: source.slice(0, index).split('\n').length,
      name: declaredName.exec(source.slice(index + comment.length))?.[1] ?? '',
      blocks: text.match(/(?<=^```ts\n).*?(?=^```$)/gms) ?? [],
    }));
  });
}

function sourceFilesOf(packageName: string): string[] {
  const folder = join(root, 'packages', packageName, 'src');
  const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  return paths
    .filter((path) => path.endsWith('.ts'))
    .map((path) => `${packageName}/src/${path.replaceAll('\\', '/')}`);
}

/** Creates a project that has the packed packages installed, and the other packages that examples may import. */
function createProject(): string {
  const project = mkdtempSync(join(tmpdir(), 'rserpool-examples-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const install = (name: string, from = `node_modules/${name}`): void => {
    const link = join(project, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, from), link, 'junction');
  };
  install('rserpool', 'dist/npm/rserpool');
  install('@rserpool/sctp', 'dist/npm/sctp');
  for (const name of ['@types/node', 'undici', 'vitest', 'zod']) install(name);
  const compilerOptions = {
    noEmit: true,
    strict: true,
    skipLibCheck: true,
    target: 'esnext',
    module: 'nodenext',
    types: ['node'],
  };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  return project;
}

const examples = readdirSync(join(root, 'packages')).flatMap(sourceFilesOf).flatMap(examplesIn);

test.each(Object.entries(mainDeclarations))('the main declarations of %s have examples', (path, names) => {
  const found = examples.filter(({ file }) => file.startsWith(path)).map(({ name }) => name);
  expect(names.filter((name) => !found.includes(name))).toEqual([]);
});

test('every example is one ts block that imports a published package', () => {
  const isComplete = ({ blocks }: Example): boolean =>
    blocks.length === 1 && /from '@?rserpool['/]/.test(blocks.join());
  expect(examples.filter((example) => !isComplete(example))).toEqual([]);
});

test('every example compiles against the packed types', () => {
  const cwd = createProject();
  for (const [index, { file, line, blocks }] of examples.entries())
    writeFileSync(join(cwd, `${file.replaceAll('/', '.')}-line-${line}-${index}.mts`), blocks.join('\n'));
  const compiler = join(root, 'node_modules/typescript-native/bin/tsc');
  const { status, stdout, stderr } = spawnSync(process.execPath, [compiler], { cwd, encoding: 'utf8' });
  expect(stdout + stderr).toBe('');
  expect(status).toBe(0);
});
