// npm's `prepare`: builds a fresh clone, and what an install from a git URL takes from it.
import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { checkNode } from '../packages/cli/bin/check-node.js';

checkNode();

// Running the command through npx in a clone links the clone into npx's cache, and would build it each time.
const isLinked = process.env.npm_command === 'exec' && existsSync('packages/cli/dist/bundle/command.js');
if (!isLinked) execSync('npm run build:packages', { stdio: 'inherit' });
