// The browser client uses this file too, so it imports nothing.
const alwaysOn = "Remove it, since 'rserpool/rpc' always behaves as if it were true.";

/** Options that do not exist in 1.0, each with its upgrade step. In Node, `checkOptions` also rejects `compatibility`. */
export const droppedOptions = {
  strict: alwaysOn,
  unwind: alwaysOn,
  strictHooks: alwaysOn,
  moveAfterEachCall: alwaysOn,
  callerHeaders:
    "Identify users with the option 'owner'. That changes their keys, so do it when no retries are pending.",
};
