import type { PoolView } from '@rserpool/live-page/view';
import type { ViewJson } from '@rserpool/live-page/view-json';

interface Watch<View> {
  /** The latest one; undefined before the first. */
  readonly view: () => View | undefined;
  readonly leave: () => void;
}

/** Follows a live page as another program does. */
export const watchPage = (url: URL): Promise<Watch<ViewJson>> => watch(url, 'events');

/** Follows a live page as a browser does. */
export const watchAsBrowser = (url: URL): Promise<Watch<PoolView>> => watch(url, 'views');

async function watch<View>(url: URL, path: string): Promise<Watch<View>> {
  const leaving = new AbortController();
  const { body } = await fetch(new URL(`${path}${url.search}`, url), { signal: leaving.signal });
  let latest: View | undefined;
  const read = async (): Promise<void> => {
    let text = '';
    for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const events = (text + part).split('\n\n');
      text = events.pop() ?? '';
      const event = events.at(-1);
      if (event !== undefined) latest = JSON.parse(event.replace(/^data: /, '')) as View;
    }
  };
  read().catch(() => undefined); // it ends when the test leaves
  return { view: () => latest, leave: () => leaving.abort() };
}

/** Does what a visitor of the page does. @returns the status and the text of the answer */
export async function postDeed(url: URL, verb: string, who: string): Promise<[number, string]> {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ verb, who });
  const response = await fetch(new URL(`act${url.search}`, url), { method: 'POST', headers, body });
  return [response.status, await response.text()];
}
