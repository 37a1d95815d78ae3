// Builds the last release. Tests cannot do that in a network namespace, or side by side.
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';

console.log((await builtRelease(lastRelease)).root);
