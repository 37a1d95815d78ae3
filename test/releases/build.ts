// Builds the last release, and the releases that the arguments name. Tests cannot do that in a network namespace, or side by side.
import { builtRelease, lastRelease, releases } from '@rserpool/testkit/releases';

const named = releases.filter((release) => process.argv.includes(release));
for (const release of [lastRelease, ...named]) console.log((await builtRelease(release)).root);
