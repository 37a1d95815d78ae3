// The first step of the release workflow: finds at once what npm would reject only after all checks have run.
//   node scripts/check-release.js TAG URL_OF_THE_REPOSITORY
import { readFileSync } from 'node:fs';

const [tag, home] = process.argv.slice(2);
const read = (file) => JSON.parse(readFileSync(file, 'utf8'));

function fail(problem) {
  console.error(problem);
  process.exitCode = 1;
}

const url = read('package.json').repository?.url;
const expectedUrl = `git+${home}.git`;
if (url !== expectedUrl)
  fail(
    `repository.url in package.json is ${url ?? 'missing'}, but provenance needs ${expectedUrl}. See "Before the first publication" in CONTRIBUTING.md.`,
  );

for (const name of ['rserpool', 'sctp', 'opentelemetry']) {
  const file = `packages/${name}/package.json`;
  const { version } = read(file);
  if (tag !== `v${version}`)
    fail(`The tag is ${tag}, but ${file} has version ${version}. See "Make a release" in CONTRIBUTING.md.`);
}
