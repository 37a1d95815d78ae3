// Compares the custom policy with least used. Run it with `npx --no-install rserpool sim run examples/03-own-policy/study.mjs`.
export default {
  title: 'Two of ten servers are four times as fast',
  scenario: { profile: 'shipped', capacities: { kind: 'fast-servers', count: 2, ratio: 4 } },
  vary: { policy: ['least-used', './shortest-delay.mjs'], targetUtilization: [0.2, 0.5, 0.8] },
  repetitions: 6,
};
