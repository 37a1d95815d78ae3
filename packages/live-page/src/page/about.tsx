import type { JSX } from 'preact';

/** The page of the project's repository, from build.js. It is empty until package.json names one. */
declare const REPOSITORY_PAGE: string;

const concepts = 'docs/rserpool/concepts.md';

/** Explains RSerPool in the page itself, since the package has no manual and the page may be offline. */
export function About(): JSX.Element {
  return (
    <details class="about">
      <summary>What is RSerPool?</summary>
      <p>
        Reliable Server Pooling is a set of IETF protocols for load balancing and failover without a proxy.
        Servers that do the same work form a <b>pool</b>. Each registers with a <b>registrar</b>, which checks
        that it is alive. The registrars share their lists, and take over the servers of a registrar that
        fails.
      </p>
      <p>
        A client asks any registrar for the pool, and talks to one server directly. That server can leave its
        progress with the client in a <b>cookie</b>. If the server fails, the client hands the cookie to
        another one, which continues the session.
      </p>
      <p>
        Read more in{' '}
        {REPOSITORY_PAGE === '' ? (
          <>
            <code>{concepts}</code> in the project's repository
          </>
        ) : (
          <Link href={`${REPOSITORY_PAGE}/blob/HEAD/${concepts}`} text="the manual" />
        )}
        , or in <Link href="https://www.rfc-editor.org/rfc/rfc5351.html" text="RFC 5351" />.
      </p>
    </details>
  );
}

/** Opens a new tab, because the demo ends when its page is left. */
function Link({ href, text }: { readonly href: string; readonly text: string }): JSX.Element {
  return (
    <a href={href} target="_blank" rel="noreferrer">
      {text}
    </a>
  );
}
