// Builds the releases ahead of the tests, which would otherwise wait for each build in turn. With `--recent`, only those of the gate.
import { builtRelease, recentReleases, releases } from '@rserpool/testkit/releases';

const wanted = process.argv.includes('--recent') ? recentReleases : releases;
for (const release of wanted.toReversed()) console.log((await builtRelease(release)).root);
