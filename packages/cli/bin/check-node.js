// Node 12 must be able to parse this file and those that import it, so they have no top-level await, `?.` or `??`.

/** In earlier releases, JSON.parse can misread a property name: https://github.com/nodejs/node/issues/63785 */
const lowestVersion = '26.15.1';

const rankOf = (version) => version.split('.', 3).reduce((rank, part) => 1000 * rank + parseInt(part, 10), 0);

/** Exits if this Node is too old, before an import fails with a less helpful error. */
export function checkNode() {
  const { node, bun, deno } = process.versions;
  if (bun || deno) return; // they only imitate a version of Node
  if (rankOf(node) >= rankOf(lowestVersion)) return;
  console.error(`rserpool needs Node ${lowestVersion} or newer, but this is Node ${node}.`);
  process.exit(1);
}
