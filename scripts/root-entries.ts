// Writes the entry points of packages/rserpool into the repository's package.json: `npm run root-entries`. A test fails if they differ.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './entry-points.ts';
import { rootEntryFields } from './npm-packages/entry-fields.ts';

const file = join(root, 'package.json');
const manifest = JSON.parse(readFileSync(file, 'utf8')) as object;
writeFileSync(file, `${JSON.stringify({ ...manifest, ...rootEntryFields() }, null, 2)}\n`);
