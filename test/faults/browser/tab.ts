// Drives page.html by the DevTools protocol, since Playwright loses a page that comes from the back/forward cache.
import { execFileSync } from 'node:child_process';
import { until } from '@rserpool/testkit/until';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import type { Browser, BrowserContext, CDPSession, Page } from 'playwright-core';

/** What the page has shown after a click. */
export interface Click {
  readonly button: string;
  readonly parts: readonly string[];
  readonly isStopped?: boolean;
  /** The page has the client of the last release. */
  readonly isLastRelease?: boolean;
  /** 'done', or an error's code. Undefined while the call runs, or if its page went away. */
  readonly end?: string;
  readonly result?: unknown;
  readonly message?: string;
  /** The error's property. */
  readonly unfinished?: boolean;
}

/** The page has found no unfinished call, or has left a stopped one alone. */
export function hasMadeNoCall({ result }: Click): boolean {
  return result === 'nothing' || result === 'stopped';
}

/** `rserpool/rpc/browser` of a built work tree, as one module. */
export async function bundleClient(resolveDir = import.meta.dirname): Promise<string> {
  const stdin = { contents: "export * from 'rserpool/rpc/browser';", resolveDir };
  const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false });
  return outputFiles.map(({ text }) => text).join('');
}

export function launchChromium(): Promise<Browser> {
  return chromium.launch({
    executablePath: execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim(),
    ignoreDefaultArgs: ['--disable-back-forward-cache'],
    args: [
      '--ignore-certificate-errors',
      '--no-proxy-server',
      '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
      // Chromium's watchdogs would end its processes when they get little CPU time.
      '--ipc-connection-timeout=600',
      '--disable-gpu-watchdog',
    ],
    timeout: 0,
  });
}

export class Tab {
  /** Exceptions that the page has not caught. */
  readonly uncaught: string[] = [];
  /** How many pages lie behind the back button. */
  depth = 0;
  readonly #clicks: Click[] = [];
  readonly #page: Page;
  readonly #devTools: CDPSession;
  readonly #url: string;

  private constructor(page: Page, devTools: CDPSession, url: string) {
    this.#page = page;
    this.#devTools = devTools;
    this.#url = url;
    devTools.on('Runtime.exceptionThrown', ({ exceptionDetails: { exception, text } }) =>
      this.uncaught.push(exception?.description ?? text),
    );
    devTools.on('Runtime.consoleAPICalled', ({ type, args }) => {
      if (type !== 'debug') return;
      this.#update(JSON.parse(String(args[0]?.value)) as { id: number });
    });
  }

  static async open(context: BrowserContext, url: string): Promise<Tab> {
    const page = await context.newPage();
    const tab = new Tab(page, await context.newCDPSession(page), url);
    await tab.#devTools.send('Runtime.enable');
    await page.goto(url, { timeout: 100_000 });
    return tab;
  }

  async evaluate(expression: string): Promise<unknown> {
    const options = { expression, returnByValue: true, awaitPromise: true, userGesture: true };
    const { result, exceptionDetails } = await this.#devTools.send('Runtime.evaluate', options);
    if (exceptionDetails) throw new Error(exceptionDetails.exception?.description);
    return result.value;
  }

  /** @returns a record that follows what the page shows */
  async press(button: string, text = ''): Promise<Click> {
    const click = { button, parts: [] };
    await this.#pressAll([click], text);
    return click;
  }

  /** Both clicks happen in one task, as React's StrictMode runs an effect twice. */
  async pressTwice(button: string): Promise<Click[]> {
    const clicks = [1, 2].map(() => ({ button, parts: [] }));
    await this.#pressAll(clicks, '');
    return clicks;
  }

  async pressAndWait(button: string, text = ''): Promise<Click> {
    const click = await this.press(button, text);
    await until(() => click.end !== undefined);
    return click;
  }

  async isIdle(): Promise<boolean> {
    return (await this.evaluate('busy')) === 0;
  }

  async reload(): Promise<void> {
    await this.#navigate('location.reload()');
  }

  async followLink(): Promise<void> {
    await this.#navigate(`location.assign('${this.#url}&page=${++this.depth}')`);
  }

  /** @returns whether the page has come from the back/forward cache */
  async goBack(): Promise<boolean> {
    this.depth--;
    return (await this.#navigate('history.back()')) === 'restored';
  }

  close(): Promise<void> {
    return this.#page.close();
  }

  #update({ id, ...shown }: { id: number }): void {
    Object.assign(this.#clicks[id] ?? {}, shown);
  }

  async #pressAll(clicks: readonly Click[], text: string): Promise<void> {
    const presses = clicks.map(
      (click) =>
        `Object.assign(document.querySelector('[name=${click.button}]'), { value: ${this.#clicks.push(click) - 1} }).click()`,
    );
    await this.evaluate(
      `document.querySelector('input').value = ${JSON.stringify(text)}; ${presses.join(';')}`,
    );
  }

  async #navigate(script: string): Promise<unknown> {
    let shown: unknown;
    await this.evaluate(`window.shown = undefined; void setTimeout(() => ${script})`);
    await until(async () => (shown = await this.evaluate('window.shown')) !== undefined);
    const lastClicks = await this.evaluate(
      "{ const { lastClicks = '[]' } = sessionStorage; delete sessionStorage.lastClicks; JSON.parse(lastClicks) }",
    );
    for (const click of lastClicks as { id: number }[]) this.#update(click);
    return shown;
  }
}
