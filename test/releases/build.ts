// Builds the earlier releases ahead of the tests, which would otherwise wait for each build in turn.
import { builtRelease, releases } from '@rserpool/testkit/releases';

for (const release of releases.toReversed()) console.log((await builtRelease(release)).root);
