// Runs before `npm start` and `npm test`, so that each is complete in a fresh clone.
import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const run = (command) => execSync(command, { stdio: 'inherit' });

// npm writes this file when all packages are in place.
if (!existsSync('node_modules/.package-lock.json')) run('npm ci --include=dev --no-audit --no-fund');
if (!existsSync('packages/cli/dist/bundle')) run('npm run build');
