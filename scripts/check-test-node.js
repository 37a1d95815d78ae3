// Vitest's compiler supports fewer versions of Node than the product does. On the others, npm leaves out its binary.
import { isNodeAtLeast } from '../packages/cli/bin/check-node.js';

const [major, minor] = isNodeAtLeast(21, 0) ? [22, 12] : [20, 19];
if (!isNodeAtLeast(major, minor)) {
  console.error(`The tests need Node ${major}.${minor} or newer, but this is Node ${process.versions.node}.`);
  process.exit(1);
}
