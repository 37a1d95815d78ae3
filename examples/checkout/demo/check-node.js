// Runs before the install, so that an old Node gets this message instead of an error from a dependency.
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 22 || (major === 22 && minor < 12)) {
  console.error(
    `The checkout example needs Node 22.12 or later for its job queue, pg-boss. This is Node ${process.versions.node}.`,
  );
  process.exit(1);
}
