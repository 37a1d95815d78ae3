import { expect, test } from 'vitest';
import { connected } from './connected-user.ts';
import { resolvesTo } from './test-user.ts';

test.each([
  [127, false],
  [128, true],
])(
  "a list of %i servers from RSPLIB's registrar, which does not say whether it is whole, warns: %s",
  (count, warns) => {
    const { world, registrar, user } = connected({ items: Infinity });
    registrar.answer = resolvesTo(...Array.from({ length: count }, (_, index) => index + 1));
    user.resolve();
    world.until(() => user.resolutions.length === 1);
    expect(user.resolutions[0]).toMatchObject({ elements: { length: count } });
    expect(user.host.logged.includes('server list truncated')).toBe(warns);
  },
);
