// Mirrors the file of this name in `core`, because this package imports no code of the library. A test keeps the two in agreement.

/** Removes the credentials that libraries quote in their messages: those in URLs, HTTP authorization values and PEM private keys. */
export function redactCredentials(text: string): string {
  return text
    .replaceAll(/:\/\/[^\s"<>]+/g, redactUrl)
    .replaceAll(/\b(Bearer|Basic) (?![a-z]{1,16}(?![\w~+/=-]))[\w.~+/=-]+/g, '$1 [redacted]')
    .replaceAll(/(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^-]*/g, '$1[redacted]');
}

/** @param url from `://` on */
function redactUrl(url: string): string {
  if (url.startsWith(':///')) return url; // a file in a stack frame, whose line number follows its query
  return url.replace(/^:\/\/[^/?]*@/, '://[redacted]@').replace(/\?.+/, '?[redacted]');
}
