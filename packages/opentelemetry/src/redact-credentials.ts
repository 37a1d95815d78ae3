// Mirrors the file of this name in `pool-engine`, because this package imports no code of the library. A test keeps the two in agreement.

/** From `://` to the last `@`. A password may contain slashes, but `host:8080/@scope` has a port and no password. */
const userInfo = /:\/\/(?:[^\s"<>/?]{1,2048}|[^\s"<>/?:@[]{0,256}:(?!\d{1,5}[/?])[^\s"<>]{1,2048})@/g;
const absoluteUrl = /:\/\/[^\s"<>]+/g;
/** Also finds those of relative URLs, and those after a space in a query. A stack frame's line and column stay. */
const queryParameters = /([?&])[\w.%[\]-]{1,128}=[^\s"<>]*?(?=(?::\d+:\d+\)?)?(?:[\s"<>]|$))/g;
/** A plain word after the scheme is prose, as in "Bearer token missing". */
const authorization = /\b([Bb]earer|BEARER|Basic) (?![a-z]{1,16}(?![\w~+/=|%-]|[.:]\w))[^\s"'<>,;]+/g;
const privateKey = /(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^-]*/g;

/** Removes the credentials that libraries quote in their messages: those in URLs, HTTP authorization values and PEM private keys. */
export function redactCredentials(text: string): string {
  return text
    .replaceAll(userInfo, '://[redacted]@')
    .replaceAll(absoluteUrl, (url) => (url.startsWith(':///') ? url : url.replace(/\?.+/, '?[redacted]')))
    .replaceAll(queryParameters, '$1[redacted]')
    .replaceAll(authorization, '$1 [redacted]')
    .replaceAll(privateKey, '$1[redacted]');
}
