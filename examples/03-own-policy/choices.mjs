// A custom policy with a parameter: it draws some servers at random, and selects the one with the fewest sessions.
// Try `npx --no-install rserpool sim run --vary policy=./choices.mjs:choices=1,./choices.mjs:choices=2` in this folder.

export const parameters = { choices: 2 }; // the defaults

export default ({ choices }) => ({
  name: 'choices',
  type: 0x80000003, // private use (RFC 5356 section 7.1)
  report: ({ sessions }) => Uint8Array.of(Math.min(sessions, 255)),
  accepts: (policy) => policy.data.length === 1,
  createOrder(host) {
    const members = [];
    const draw = () => members[host.randomUint32() % members.length];
    return {
      add: (member) => members.push(member),
      update() {},
      remove: (member) => members.splice(members.indexOf(member), 1),
      select(items) {
        const drawn = Array.from({ length: choices }, draw);
        const best = drawn.reduce((one, other) => (other.policy.data[0] < one.policy.data[0] ? other : one));
        // Clients need the others, too: they fail over to them.
        return [best, ...members.filter((member) => member !== best)].slice(0, items);
      },
    };
  },
});
