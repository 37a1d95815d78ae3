// Node 12 must be able to parse this file and those that import it, so they have no top-level await, `?.` or `??`.

export function isNodeAtLeast(wantedMajor, wantedMinor) {
  const [major, minor] = process.versions.node.split('.').map(Number);
  return major > wantedMajor || (major === wantedMajor && minor >= wantedMinor);
}

/** Exits if this Node cannot load the command, and warns if it can but is not supported. */
export function checkNode() {
  // The command imports `crypto.hash`, which is new in Node 20.12 and 21.7.
  const isNode21 = process.versions.node.startsWith('21.');
  const canLoad = isNode21 ? isNodeAtLeast(21, 7) : isNodeAtLeast(20, 12);
  if (canLoad && isNodeAtLeast(20, 19)) return;
  const wanted = isNode21 ? '22' : '20.19';
  const consequence = canLoad ? ', so some commands may fail' : '';
  console.error(
    `rserpool needs Node ${wanted} or newer, but this is Node ${process.versions.node}${consequence}.`,
  );
  if (!canLoad) process.exit(1);
}
