import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { AxeBuilder } from '@axe-core/playwright';
import { until } from '@rserpool/testkit/until';
import { chromium } from 'playwright-core';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { tileWidth } from '../src/pictures.ts';
import type { ComponentView, PoolView } from '../src/view.ts';

// Software rendering on a machine that may be busy: only to end what hangs.

// The built page, as people get it.
const address = new URL('../dist/live.html', import.meta.url).href;
const executablePath = ['chromium', 'chromium-browser', 'google-chrome']
  .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name)))
  .find((path) => existsSync(path));
const patient = { timeout: 30_000 };
const isMissing = lacks(
  executablePath === undefined ? 'not installed: chromium' : undefined,
  existsSync(fileURLToPath(address)) ? undefined : 'npm run build comes first',
);

/** A moment in which an element is off, one hangs and a registrar is gone. */
const moment = '#seed=1&at=11&do=kill-A-4,hang-B-6,kill-R1-8';
/** What it shows whatever the timing of the transport. */
const factsOfMoment = [
  'points lost0',
  'Registrar R1off',
  'Server Aoff',
  'Server Bhangs',
  '4.00 Server A was killed (SIGKILL)',
  '6.00 Server B hangs',
  '8.00 Registrar R1 was killed (SIGKILL)',
];

const status = (text: string) => ({ type: 'status', text }) as const;

describe.skipIf(isMissing)('the live page', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch(executablePath === undefined ? {} : { executablePath });
  });
  afterAll(() => browser.close());

  async function open(place: string, options: BrowserContextOptions = {}): Promise<Page> {
    const url = new URL(place, address);
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, ...options });
    onTestFinished(() => context.close());
    const page = await context.newPage();
    const problems: string[] = [];
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('request', (request) => {
      if (!request.url().startsWith(url.origin === 'null' ? 'file:' : url.origin))
        problems.push(request.url());
    });
    onTestFinished(() => expect(problems).toEqual([]));
    await page.goto(url.href);
    await expect.poll(() => page.locator('[role=status]').textContent(), patient).toBe(''); // the way to the moment is computed
    return page;
  }

  test('keys do everything that can be done to a component, and play', async () => {
    const page = await open('#seed=2&at=3');
    for (const [keys, title, detail] of [
      ['d', 'Server A', 'has left the pool'],
      ['ArrowRight k', 'Server B', 'off'],
      ['s', 'Server B', 'session'],
      ['ArrowRight u', 'Server C', 'unplugged'],
      ['ArrowRight h', 'Server D', 'hangs'],
      ['h', 'Server D', 'session'],
      ['ArrowDown k', 'Ben', 'off'],
      ['ArrowRight k', 'Registrar R1', 'off'],
      ['5', 'Registrar R1', 'lists'],
    ] as const) {
      for (const key of keys.split(' ')) await page.keyboard.press(key);
      const component = page.locator('.component', { hasText: title });
      await expect.poll(() => component.textContent(), patient).toContain(detail);
    }
    const time = page.locator('output');
    await page.keyboard.press(' ');
    await expect.poll(() => time.textContent(), patient).not.toBe('3.0 s');
    await page.keyboard.press(' ');
    const stopped = await time.textContent();
    await page.waitForTimeout(300);
    expect(await time.textContent()).toBe(stopped);
  });

  test.each([1, 2, 3, 4])('after story %i, all pictures are complete', async (story) => {
    const page = await open('#seed=3&at=5');
    await page.keyboard.press(String(story));
    await page.getByLabel('Time in seconds').press('End');
    const totals = page.locator('.totals');
    await expect.poll(() => totals.textContent(), patient).toMatch(/pictures1\dpoints lost0/);
    await page.keyboard.press('5');
    await expect.poll(() => page.locator('.off, .hangs').count(), patient).toBe(0);
  });

  test.each([
    ['light', 1440],
    ['dark', 1440],
    ['dark', 390],
  ] as const)(
    'a link to a moment, %s, %i wide: what it always shows, no violation that axe finds',
    async (colorScheme, width) => {
      const page = await open(moment, { colorScheme, viewport: { width, height: 900 } });
      const content = await contentOf(page);
      expect(content.split('\n')).toEqual(expect.arrayContaining(factsOfMoment));
      expect(content).toMatch(/R[23] lost contact with R1/);
      expect(content).toMatch(/Server [C-F] continued part \d of \w+'s picture in place of B/);
      expect(content).toBe(await contentOf(await open(moment)));
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
      expect(await page.title()).toBe('RSerPool live: a simulated pool');
      expect(await page.locator('.role strong').allInnerTexts()).toEqual([
        'Registrars',
        'Servers',
        'Clients',
      ]);
      expect(await page.locator('header, .stage, .pictures, .notes').allInnerTexts()).not.toContainEqual(
        expect.stringMatching(/element|\buser|\bhome\b|association/i),
      );
      // The first screen has pictures, buttons and servers, and no line has to pass behind a server.
      const bottomsOf = (selector: string) =>
        page.evaluate<number[]>(
          `Array.from(document.querySelectorAll('${selector}'), (box) => box.getBoundingClientRect().bottom)`,
        );
      expect(Math.max(...(await bottomsOf('figure, .stage > :first-child, [name=F]')))).toBeLessThan(900);
      expect(new Set(await bottomsOf('[name=A], [name=F]')).size).toBe(1);
      const { violations } = await new AxeBuilder({ page }).analyze();
      expect(violations.map(({ id, nodes }) => [id, nodes.map(({ html }) => html)])).toEqual([]);
    },
  );

  test('the slider goes back, and the past can be changed', async () => {
    const page = await open(moment);
    await page.getByLabel('Time in seconds').fill('5');
    await until(async () =>
      expect(await page.locator('.component', { hasText: 'Server B' }).textContent()).toContain('session'),
    );
    await page.getByRole('button', { name: /^Kill the busiest/ }).click();
    await page.getByRole('button', { name: 'Link to this moment' }).click();
    expect(new URL(page.url()).hash).toMatch(/^#seed=1&at=5&do=kill-A-4,kill-[B-F]-5$/);
  });

  test('packets are saved for Wireshark, and captures opened: by a button, or dropped', async () => {
    const page = await open(moment);
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Save for Wireshark' }).press('Enter');
    const chooser = page.waitForEvent('filechooser');
    await page.getByRole('button', { name: 'Open a capture' }).press('Enter');
    await (await chooser).setFiles(await (await download).path());
    await page
      .getByRole('button', { name: /:3863 → .* registration-response$/ })
      .first()
      .click();
    await until(async () =>
      expect(await page.locator('.message').textContent()).toContain('poolHandle=FractalGeneratorPool'),
    );
    expect(await page.getByRole('alert').textContent()).toBe('');
    await page.evaluate(`{
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(['Dear diary'], 'diary.txt'));
      document.body.dispatchEvent(new DragEvent('drop', { bubbles: true, cancelable: true, dataTransfer }));
    }`);
    await until(async () =>
      expect(await page.getByRole('alert').textContent()).toBe(
        'No messages found: not a capture file: expected pcapng or pcap.',
      ),
    );
    await page.getByRole('button', { name: 'Close the capture' }).click();
    await until(async () =>
      expect(await page.getByRole('heading', { name: 'Messages', exact: true }).count()).toBe(1),
    );
  });

  test('a world of "npm run worlds" with a fault in its registrars is shown up to the failure, and again', async () => {
    const world = readFileSync(new URL('../dist/world.html', import.meta.url), 'utf8');
    // Peers are not told of registrations: a mutation of test/simulation/mutations.
    const broken = world.replace(/this\.#core\.changes\.announce\(element\);\s+(?=this\.#respond\()/, '');
    expect(broken).not.toBe(world);
    const folder = mkdtempSync(join(tmpdir(), 'rserpool-world-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'world.html'), broken);
    const page = await open(`${pathToFileURL(folder).href}/world.html?minutes=3#seed=1&at=1`);
    const notes = page.getByLabel('What happened, latest first');
    expect(await notes.textContent()).not.toContain('FAILURE');
    await page.keyboard.press(' ');
    await expect.poll(() => notes.textContent(), patient).toMatch(/FAILURE WorldViolation: updates-told: /);
    const [, id = 'none'] = /FAILURE .*?(\d{6,})/.exec(await notes.innerText()) ?? [];
    expect(await notes.innerText()).toMatch(new RegExp(`Identifiers .*${id} is \\w`));
    await until(async () => expect(await page.getByRole('button', { name: /^Play/ }).count()).toBe(1)); // it has stopped
    await page.getByLabel('Time in seconds').fill('1');
    await until(async () => expect(await notes.textContent()).not.toContain('FAILURE'));
  });

  test('a command feeds the page, does what the visitor asks, and may come back', async () => {
    const component = { name: 'anna', title: 'Anna', kind: 'element' } as const;
    const command = await serveView(
      'processes',
      [{ ...component, activity: status('works'), state: 'works', verbs: ['kill'] }],
      (deed) =>
        deed === '{"verb":"kill","who":"anna"}'
          ? [{ ...component, activity: { type: 'off' }, state: 'off', verbs: ['start'] }]
          : 'Anna is tired',
    );
    const page = await open(command.url);
    const anna = page.locator('.component', { hasText: 'Anna' });
    await expect.poll(() => anna.textContent(), patient).toContain('works');
    expect(await page.locator('h1').textContent()).toBe('RSerPool demo: real processes');
    await page.keyboard.press('k');
    await expect.poll(() => anna.textContent(), patient).toContain('off');
    await page.keyboard.press('5');
    await expect.poll(() => page.locator('.last-action').textContent(), patient).toContain('Anna is tired');
    expect(await page.getByLabel('Time in seconds').count()).toBe(0);
    command.disconnect();
    await expect.poll(() => page.locator('[role=status]').textContent(), patient).toContain('keeps trying');
    await expect.poll(() => page.locator('[role=status]').textContent(), patient).toBe('');
  });

  test('a network of a thousand elements is watched, found and explored by keyboard', async () => {
    const elements = Array.from({ length: 1_000 }, (_, index): ComponentView => {
      const state = index % 100 === 7 ? 'off' : 'works';
      const [name, home] = [`e${index}`, `R${(index % 2) + 1}`];
      const activity = { type: 'serves', sessions: state === 'off' ? 0 : 1, home } as const;
      return { name, kind: 'element', pool: 'Echo', activity, state, home, load: 0.5, verbs: [] };
    });
    const registrars = ['R1', 'R2'].map((name): ComponentView => ({
      name,
      title: name,
      kind: 'registrar',
      activity: status(''),
      state: 'works',
      verbs: [],
    }));
    const page = await open((await serveView('network', [...registrars, ...elements])).url);
    const shown = page.locator('.cells .component');
    await expect.poll(() => shown.count(), patient).toBe(1_000);
    expect(await page.locator('button:not(.component)').count()).toBe(0);
    await page.keyboard.press('/');
    await page.keyboard.type('0 sessions, watched by r2');
    await until(async () => expect(await shown.allTextContents()).toHaveLength(10));
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('ArrowRight');
    await until(async () => expect(await page.locator('[aria-pressed=true]').textContent()).toBe('R2'));
    expect(await page.locator('.owned').count()).toBe(10);
    await page.keyboard.press('ArrowDown');
    await until(async () => expect(await page.locator('.cells [aria-pressed=true]').count()).toBe(1));
    expect(await page.locator('.map path').count()).toBe(1); // to its home registrar
  });

  test('a sick server keeps its place in its pool, and its reason stays text', async () => {
    const about = {
      host: 'web',
      version: '1',
      labels: '',
      owner: '',
      certificateExpiry: '',
      isDrained: false,
    };
    const server = (name: string, state: 'serving' | 'sick', reason = ''): ComponentView => ({
      ...{ name, title: name, kind: 'element', pool: 'orders', state: 'works', verbs: [] },
      activity: status(state),
      ...{ policy: 'least-used', home: 'R1', server: { ...about, state, stateText: state, reason } },
    });
    const reason = '<img src=x> & <b>full</b>';
    const registrar = {
      name: 'R1',
      title: 'R1',
      kind: 'registrar',
      activity: status(''),
      state: 'works',
      verbs: [],
    } as const;
    const fit = [registrar, server('a', 'serving'), server('c', 'serving')];
    const page = await open((await serveView('network', fit, undefined, [server('b', 'sick', reason)])).url);
    await expect
      .poll(() => page.locator('.component strong').allTextContents(), patient)
      .toEqual(['R1', 'a', 'b', 'c']);
    expect(await page.locator('.component.sick .reason').textContent()).toBe(reason);
    expect(await page.locator('h1').textContent()).toBe('RSerPool dashboard: your network');
    expect(await page.locator('.group h2').textContent()).toBe('orders 3 servers, 1 sick, policy least-used');
    // Where the servers take several lines, only the selected one is joined to its registrar.
    expect(await page.locator('.map path').count()).toBe(3);
    await page.setViewportSize({ width: 390, height: 800 });
    await expect.poll(() => page.locator('.map path').count(), patient).toBe(1);
  });

  test.each([390, 1366])(
    'at %i pixels, no line of the dashboard crosses a box or a heading',
    async (width) => {
      const common = { activity: status('tcp/10.0.0.1:8080'), state: 'works', verbs: [] } as const;
      const about = { host: 'web', version: '1', labels: '', owner: '', certificateExpiry: '', reason: '' };
      const server = { ...about, state: 'serving', stateText: 'serving', isDrained: false } as const;
      const components: ComponentView[] = [
        ...['R1', 'R2', 'R3'].map((name) => ({ ...common, name, title: name, kind: 'registrar' as const })),
        ...['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((name, index) => ({
          ...{ ...common, name, title: name, kind: 'element' as const, home: 'R1', server },
          pool: index < 4 ? 'orders' : 'payments',
        })),
        { ...common, name: 'U1', title: 'U1', kind: 'user', sessions: { a: 1, g: 1 } },
      ];
      const page = await open((await serveView('network', components)).url, {
        viewport: { width, height: 800 },
      });
      for (const [name, lines] of Object.entries({ R1: 7, a: 2, f: 1, U1: 2 })) {
        await page.locator(`[name=${name}]`).click();
        await expect.poll(() => page.locator('.map path[d^=M]').count(), patient).toBe(lines);
        expect(await page.evaluate(crossedTexts), name).toEqual([]);
      }
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
    },
  );

  test('the page explains RSerPool, and names a page of the manual that exists', async () => {
    const page = await open('#seed=1&at=1');
    await page.getByText('What is RSerPool?').press(' ');
    const link = page.getByRole('link', { name: 'RFC 5351' });
    expect(await link.getAttribute('href')).toBe('https://www.rfc-editor.org/rfc/rfc5351.html');
    expect(await link.getAttribute('target')).toBe('_blank');
    const [manualPage = 'none'] = /docs\/[\w/]+\.md/.exec(await page.locator('.about').innerHTML()) ?? [];
    expect(existsSync(new URL(`../../../${manualPage}`, import.meta.url)), manualPage).toBe(true);
  });
});

/** Evaluates to the texts of the boxes and headings that a line of the map passes through. */
const crossedTexts = `{
  const origin = document.querySelector('.map svg').getBoundingClientRect();
  const points = [...document.querySelectorAll('.map path')].flatMap((path) =>
    Array.from({ length: path.getTotalLength() / 2 }, (_, index) => path.getPointAtLength(2 * index)),
  );
  const isCrossed = ({ left, right, top, bottom }) =>
    points.some(({ x, y }) => {
      const [pageX, pageY] = [origin.left + x, origin.top + y];
      return pageX > left + 2 && pageX < right - 2 && pageY > top + 2 && pageY < bottom - 2;
    });
  [...document.querySelectorAll('.component, .group h2')]
    .filter((box) => isCrossed(box.getBoundingClientRect()))
    .map((box) => box.textContent);
}`;

/**
 * What every browser shows, with any font: texts, and the pictures without their letters. Not a screenshot: even the same Chromium smooths the
 * corners of boxes differently from time to time.
 */
async function contentOf(page: Page): Promise<string> {
  const texts = await page.locator('.totals div, .component, .notes li').allTextContents();
  const pictures = await page.evaluate<number[][]>(`Array.from(
    document.querySelectorAll('.pictures canvas'),
    (canvas) => [...canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data],
  )`);
  const hashes = pictures.map((bytes) => {
    const points = bytes.filter((_, index) => (index >> 2) % tileWidth > 11);
    return createHash('sha256').update(Uint8Array.from(points)).digest('hex');
  });
  return [...texts, ...hashes, ''].join('\n');
}

/**
 * What a command does: serves the page, sends views, and takes deeds.
 * @param act returns what the pool looks like then, or why that is impossible
 */
async function serveView(
  source: 'processes' | 'network',
  components: readonly ComponentView[],
  act: (deed: string) => readonly ComponentView[] | string = () => 'nothing can be done',
  unfit: readonly ComponentView[] = [],
): Promise<{ readonly url: string; readonly disconnect: () => void }> {
  const watching = new Set<ServerResponse>();
  const send = (): void => {
    const ofDemo = { phase: 'running', verbs: ['start', 'kill'] } as const;
    const view: PoolView = {
      nowMs: 1,
      components,
      unfit,
      notes: [],
      totals: [],
      ...(source === 'processes' && ofDemo),
    };
    for (const response of watching) response.write(`data: ${JSON.stringify(view)}\n\n`);
  };
  const html = readFileSync(fileURLToPath(address), 'utf8');
  const server = createServer((request, response) => {
    if (request.url === '/?token=T')
      response
        .setHeader('content-type', 'text/html')
        .end(html.replace('<html lang="en">', `<html lang="en" data-source="${source}">`));
    else if (request.url === '/views?token=T') {
      watching.add(response.writeHead(200, { 'content-type': 'text/event-stream' }));
      send();
    } else if (request.url === '/act?token=T')
      request.setEncoding('utf8').on('data', (deed: string) => {
        const result = act(deed);
        if (typeof result === 'string') response.writeHead(409).end(result);
        else {
          components = result;
          response.writeHead(204).end();
          send();
        }
      });
    else response.writeHead(404).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const timer = setInterval(send, 1_000); // or the page would call the view old
  onTestFinished(() => {
    clearInterval(timer);
    server.closeAllConnections();
    server.close();
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/?token=T`,
    disconnect: () => {
      for (const response of watching) response.destroy();
      watching.clear();
    },
  };
}
