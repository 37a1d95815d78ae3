// What the package says about the code of other projects that it bundles.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../entry-points.ts';

interface BundledPackage {
  readonly name: string;
  readonly version: string;
  /** As package-lock.json names it. */
  readonly folder: string;
}

const inLivePage = ['node_modules/preact'];

/**
 * The texts of the licences, and an inventory for audits, which cannot look into a bundle.
 * @param inputs the bundled files, relative to the repository
 * @returns texts by the name of their file
 */
export function thirdPartyFiles(inputs: readonly string[]): Map<string, string> {
  const folders = inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  const packages = [...new Set([...inLivePage, ...folders])].sort().map(packageIn);
  return new Map([
    ['third-party-licences.txt', packages.map(licenceText).join(`\n${'-'.repeat(80)}\n\n`)],
    ['third-party-packages.json', `${JSON.stringify(packages, null, 2)}\n`],
  ]);
}

function packageIn(folder: string): BundledPackage {
  const manifest = readFileSync(join(root, folder, 'package.json'), 'utf8');
  const { name, version } = JSON.parse(manifest) as BundledPackage;
  return { name, version, folder };
}

function licenceText({ name, version, folder }: BundledPackage): string {
  const text = readdirSync(join(root, folder)).find((entry) => /^licen[cs]e/i.test(entry));
  if (text === undefined) throw new Error(`${name} comes without the text of its licence`);
  return `${name} ${version}\n\n${readFileSync(join(root, folder, text), 'utf8').trim()}\n`;
}
