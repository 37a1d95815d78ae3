/** The version of the format. Behind it is the sealed cookie, in base64url. */
const prefix = 's1.';
/** That of the largest cookie. */
const maxTokenLength = 88_000;

export function tokenOf(cookie: Uint8Array): string {
  return prefix + Buffer.from(cookie.buffer, cookie.byteOffset, cookie.length).toString('base64url');
}

/** @returns undefined for what is no token of this version. Only servers can tell whether it is genuine. */
export function cookieOf(text: string): Uint8Array | undefined {
  const token = text.trim();
  if (token.length > maxTokenLength || token === prefix) return undefined;
  const { buffer, byteOffset, length } = Buffer.from(token.slice(prefix.length), 'base64url');
  const cookie = new Uint8Array(buffer, byteOffset, length);
  // Node skips what is not base64. One token must have one spelling, or a list of used ones would be of no use.
  return tokenOf(cookie) === token ? cookie : undefined;
}
