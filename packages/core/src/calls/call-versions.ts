/** The newest version of the format. */
export const callVersion = 4;
/** The first version that has each of these. */
export const versionWith = {
  /** Many sessions on a connection, tokens, uploads, given keys, and values beyond JSON. */
  tokens: 2,
  /** Also histories, the announcement of streams, and results that are plain text. */
  checkpoints: 3,
  /** A save that begins a new history. */
  freshHistories: 4,
} as const;
