// Plants a changed default, and tries each way of passing it off as a correction.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { builtRelease, recentReleases } from '@rserpool/testkit/releases';
import { afterAll, describe, expect, test } from 'vitest';
import { correctionProblems } from './changes/correction-rules.ts';
import { expectRecordedResults, expectRightUseUnchanged } from './changes/expect-results.ts';
import { lastRelease, programsIn, whyNoNamespaces } from './changes/programs.ts';
import { cleanUp, current, temporaryFolder } from './project.ts';
import { versions } from './versions.ts';

afterAll(cleanUp);

function folderWith(files: Record<string, string>): string {
  const folder = temporaryFolder();
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

function onlyProgramIn(root: string) {
  const [program] = programsIn(root);
  if (program === undefined) throw new Error(`no program in ${root}`);
  return program;
}

const [previous = lastRelease] = recentReleases;
await builtRelease(previous); // here, no timeout applies
const library = pathToFileURL((await builtRelease(lastRelease)).library).href;

/** The last release, except that a server's default policy is `random`. */
const planted = {
  ...current,
  root: folderWith({
    'node_modules/rserpool/package.json': '{ "type": "module", "exports": "./index.js" }',
    'node_modules/rserpool/index.js': `
      import { PoolElement } from '${library}';
      export * from '${library}';
      const register = PoolElement.register.bind(PoolElement);
      PoolElement.register = (options) => register({ policy: { name: 'random' }, ...options });`,
  }),
};

const printPolicy = (options = ''): string => `
  import { PoolElement, PoolUser, Registrar } from 'rserpool';
  await Registrar.start();
  await PoolElement.register({ pool: 'shop', serve() {}, timeoutMs: 60_000, ${options} });
  const [{ policy }] = await new PoolUser().resolve('shop', { timeoutMs: 60_000 });
  console.log(policy.name);
  process.exit();`;

const { version } = versions[lastRelease];
const claim = `// Corrects ${version}: round robin was the wrong default.\n`;

/** A program that shows the planted change, with the comment and the record that excuse it. */
function correction(second?: string) {
  const path = `${lastRelease}/policy`;
  const root = folderWith({
    [`${path}.mjs`]: claim + printPolicy(),
    [`${path}.json`]: JSON.stringify({ [version]: ['round-robin'], today: ['random'] }),
    ...(second !== undefined && { [`${path}.right.mjs`]: second }),
  });
  return onlyProgramIn(root);
}

describe.skipIf(lacks(whyNoNamespaces()))('a changed default', () => {
  test('passes only the comparison with its own record', async () => {
    await expect(expectRecordedResults(correction(), planted)).resolves.toBeUndefined();
  });

  test.each([
    ['is missing', undefined, 'lacks its second program'],
    ['relies on the default', printPolicy(), `has another result than on ${version}`],
    ['claims a correction too', claim + printPolicy(), 'cannot claim a correction'],
    ['prints nothing', 'console.log();', 'must print its results'],
    ['fails on both', 'console.log(1); process.exit(1);', 'Command failed'],
  ])('fails if the second program %s', async (_, second, error) => {
    await expect(expectRightUseUnchanged(correction(second), planted)).rejects.toThrow(error);
  });

  test('does not fail a second program that it leaves alone', async () => {
    const program = correction(printPolicy("policy: { name: 'round-robin' }"));
    await expect(expectRightUseUnchanged(program, planted)).resolves.toBeUndefined();
  });

  test.each(['graceful-close', 'unlisted'])(
    'fails as the recorded output of the old program %s',
    async (name) => {
      const root = folderWith({
        [`795df2c9/${name}.mjs`]: `// Corrects 0.4.0: the default.\n${printPolicy()}`,
        [`795df2c9/${name}.json`]: JSON.stringify({ '0.4.0': ['round-robin'], today: ['random'] }),
      });
      await expect(expectRecordedResults(onlyProgramIn(root), planted)).rejects.toThrow(
        'must print what the last release prints',
      );
    },
  );
});

describe.skipIf(lacks(whyNoNamespaces()))('an edited second program of an earlier release', () => {
  test.each([
    [previous, lastRelease],
    [lastRelease, previous],
  ] as const)('fails if it differs from %s, although it agrees with %s', async (differing, agreeing) => {
    const root = folderWith({
      [`${previous}/version.mjs`]: `// Corrects ${versions[previous].version}: the version.`,
      [`${previous}/version.right.mjs`]: `
        import { readFileSync } from 'node:fs';
        console.log(JSON.parse(readFileSync('node_modules/rserpool/package.json')).version);`,
    });
    await expect(expectRightUseUnchanged(onlyProgramIn(root), await builtRelease(agreeing))).rejects.toThrow(
      `has another result than on ${versions[differing].version}`,
    );
  });
});

test.each([
  ['795df2c9/graceful-close', claim],
  ['795df2c9/hedged-steps', '// Corrects 0.5.0: the default.\n'],
  ['a936db05/other-pool', claim],
  ['795df2c9/unlisted', '// Corrects 0.4.0: the default.\n'],
])('the old program %s cannot claim a new correction', (path, source) => {
  const programs = programsIn(folderWith({ [`${path}.mjs`]: source }));
  expect(programs.flatMap(correctionProblems)).toEqual([
    expect.stringContaining('cannot claim a new correction'),
  ]);
});
