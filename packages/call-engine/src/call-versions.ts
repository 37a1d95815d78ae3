/** The newest version of the format. */
export const callVersion = 6;
/** The first version that has each of these. */
export const versionWith = {
  /** Many sessions on a connection, tokens, uploads, given keys, and values beyond JSON. */
  tokens: 2,
  /** Also histories, the announcement of streams, and results that are plain text. */
  checkpoints: 3,
  /** Also the options of a save, and large states. */
  journals: 4,
  /** Large binary items and parts in messages of their own, and a faster checksum for them. */
  bulk: 5,
  /** Results in the packed form. */
  packing: 6,
} as const;
