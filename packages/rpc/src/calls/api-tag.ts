// How `rserpool/rpc/browser` finds the methods in the type of a server, whose other members need Node's types.

/** No member uses `_Api`, so tags never keep one server from passing for another. @internal */
// eslint-disable-next-line @typescript-eslint/no-unused-vars -- it is only inferred
export interface ApiTag<_Api> {
  readonly isTag?: true;
}
