import type { Release } from '@rserpool/testkit/releases';

interface Version {
  readonly version: string;
  /** The heading of its section in docs/operations/upgrading.md or docs/reference/older-releases.md. */
  readonly heading: string;
  /** What that section tells its users to put into RSERPOOL_COMPATIBILITY. No further release gets one. */
  readonly compatibility?: '0.1' | '0.2';
}

export const versions: Readonly<Record<Release, Version>> = {
  '98d3a0a': { version: '0.1.0', heading: 'From the early 0.1.0', compatibility: '0.1' },
  '6cb51ea1': { version: '0.1.0', heading: 'From 0.1.0', compatibility: '0.1' },
  '1cb8fd47': { version: '0.2.0', heading: 'From 0.2.0', compatibility: '0.2' },
  '2e7a7749': { version: '0.3.0', heading: 'From 0.3.0' },
  '795df2c9': { version: '0.4.0', heading: 'From 0.4.0' },
  a936db05: { version: '0.5.0', heading: 'From 0.5.0' },
  '8e584990': { version: '0.6.0', heading: 'From 0.6.0' },
  c7229710: { version: '0.7.0', heading: 'From 0.7.0' },
  '61c7fb14': { version: '0.8.0', heading: 'From 0.8.0' },
};
