// Runs `npm audit`, and fails if a package that we bundle has an advisory. Build first.
// `npm audit --omit=dev` would not do: it misses preact, which is bundled, and includes vega, which is not.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

interface Vulnerability {
  readonly name: string;
  /** Folders of the affected copies. */
  readonly nodes: readonly string[];
  /** The package's own advisories, and the names of its vulnerable dependencies, which have their own entries. */
  readonly via: readonly (string | Readonly<Record<'severity' | 'title' | 'url', string>>)[];
}

const root = new URL('..', import.meta.url);
const inventory = new URL('packages/cli/dist/bundle/third-party-packages.json', root);
const bundled = JSON.parse(readFileSync(inventory, 'utf8')) as { readonly folder: string }[];

const { stdout, stderr } = spawnSync('npm audit --json --include=dev', {
  cwd: root,
  encoding: 'utf8',
  shell: true,
});
const { vulnerabilities } = JSON.parse(stdout || '{}') as { vulnerabilities?: Record<string, Vulnerability> };
if (vulnerabilities === undefined) {
  console.error(`npm audit gave no report, so nothing was checked.\n${stderr}`);
  process.exit(2);
}

let bundledAdvisories = 0;
for (const { name, nodes, via } of Object.values(vulnerabilities)) {
  const isBundled = bundled.some(({ folder }) => nodes.includes(folder));
  for (const { severity, title, url } of via.filter((each) => typeof each !== 'string')) {
    console.log(`${name} (${isBundled ? 'bundled' : 'not shipped'}), ${severity}: ${title} ${url}`);
    if (isBundled) bundledAdvisories++;
  }
}
console.log(`Advisories for the ${bundled.length} bundled packages: ${bundledAdvisories}`);
if (bundledAdvisories > 0) process.exitCode = 1;
