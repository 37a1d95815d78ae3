import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { AxeBuilder } from '@axe-core/playwright';
import { lacks } from '@rserpool/testkit/needs';
import type { PictureView } from '@rserpool/live-page/view';
import { chromium, type Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../../cli/src/exit-code.ts';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { isRunning, processIds } from './demo-processes.ts';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';

const browserPath = ['chromium', 'chromium-browser', 'google-chrome']
  .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name)))
  .find((path) => existsSync(path));
const isMissing = lacks(whyNoNetworks(), browserPath === undefined ? 'not installed: chromium' : undefined);
const patient = { timeout: 60_000 };

const [width, height, tileWidth, tileHeight, maxIterations] = [324, 144, 108, 72, 400];
/** Of Anna's pictures, which repeat: re, im, re, im. */
const corners = [
  [-1.2, -1, 2, 1],
  [0.72, 0.15, 0.8, 0.2],
  [-0.16, 0.62, 0.47, 0.9],
  [1.24, 0, 1.4, 0.1],
] as const;

/** Iterations of each point of a picture, row by row, by the definition and without any code of the product. */
function mandelbrot(number: number): number[] {
  const [left, top, right, bottom] = corners[(number - 1) % corners.length] ?? corners[0];
  // Tile by tile, since the last bit of a coordinate can change a count.
  const coordinate = (from: number, to: number, tiles: number, size: number, at: number): number => {
    const [tile, step] = [Math.floor(at / size), (to - from) / tiles];
    const [start, end] = [from + tile * step, from + (tile + 1) * step];
    return start + ((end - start) * (at % size)) / size;
  };
  return Array.from({ length: width * height }, (_, index) => {
    const a = coordinate(left, right, 3, tileWidth, index % width);
    const b = coordinate(top, bottom, 2, tileHeight, Math.floor(index / width));
    let [x, y, count] = [0, 0, 0];
    for (; count < maxIterations; count++) {
      [x, y] = [x * x - y * y - a, 2 * x * y - b];
      if (x * x + y * y >= 2) break;
    }
    return count;
  });
}

/** Keeps what the page receives of Anna's pictures, and the pixels of each one that it calls complete. */
const recorder = `
  window.received = [];
  window.complete = {};
  window.EventSource = class extends EventSource {
    constructor(url) {
      super(url);
      this.addEventListener('message', ({ data }) => received.push(...JSON.parse(data).pictures.filter(({ user }) => user === 'Anna')));
    }
  };
  new MutationObserver(() => {
    const [, number] = /^Anna's picture (\\d+)100 %$/.exec(document.querySelector('figcaption')?.innerText.replace('\\n', '') ?? '') ?? [];
    if (number) complete[number] = document.querySelector('figure canvas').getContext('2d').getImageData(0, 0, ${width}, ${height});
  }).observe(document, { subtree: true, childList: true, characterData: true });
`;

/**
 * Clicks an element on another machine that has most of a tile of Anna still to do, and then Kill. It runs in the page,
 * so that the tile does not end meanwhile on a busy machine.
 */
const killer = `(async () => {
  const pause = () => new Promise((resolve) => setTimeout(resolve, 50));
  for (; ; await pause()) {
    const { number, newParts } = received.at(-1) ?? { newParts: [] };
    const part = newParts.findLast(({ elementId }) => elementId >= 0xe6);
    if (part === undefined || part.startY < 12 || part.startY > 36) continue;
    const name = String.fromCharCode(65 + part.elementId - 0xe1);
    document.getElementsByName(name)[0].click();
    await pause();
    [...document.querySelectorAll('.map + .buttons button')].find(({ innerText }) => /^Kill/.test(innerText)).click();
    return { number, name };
  }
})()`;

/** The page listens on the loopback interface of the demo's machine, so the browser runs there. */
async function visit(demo: CliProcess, folder: string): Promise<Page> {
  const machine = execFileSync('ip', ['netns', 'identify', String(demo.pid)], { encoding: 'utf8' }).trim();
  const executablePath = join(folder, 'browser');
  writeFileSync(executablePath, `#!/bin/sh\nexec ip netns exec ${machine} ${String(browserPath)} "$@"\n`, {
    mode: 0o700,
  });
  const browser = await chromium.launch({ executablePath });
  onTestFinished(() => browser.close());
  const context = await browser.newContext({
    viewport: { width: 1440, height: 800 },
    reducedMotion: 'reduce',
  });
  const page = await context.newPage();
  await page.addInitScript(recorder);
  await page.goto(String((await demo.event('page'))['url']));
  return page;
}

async function expectWholePicture(page: Page, number: number): Promise<void> {
  await expect.poll(() => page.evaluate(`${number} in complete`), patient).toBe(true);
  const expected = mandelbrot(number);
  const views = JSON.parse(await page.evaluate<string>('JSON.stringify(received)')) as PictureView[];
  const points = new Array<number>(width * height).fill(-1);
  for (const part of views.flatMap((view) => (view.number === number ? view.newParts : [])))
    for (const [index, count] of part.points.entries()) {
      const at = part.startY * tileWidth + part.startX + index;
      const x = (part.tile % 3) * tileWidth + (at % tileWidth);
      points[(Math.floor(part.tile / 3) * tileHeight + Math.floor(at / tileWidth)) * width + x] = count;
    }
  expect(points.filter((count, index) => count !== expected[index])).toHaveLength(0);
  // On the canvas the set is black and nothing else is, but for letters and the white lines of failovers.
  const bytes = (await page.evaluate<string>(`complete[${number}].data.join()`)).split(',');
  const wrong = expected.filter((count, index) => {
    const colour = bytes.slice(4 * index, 4 * index + 4).join();
    if (index % tileWidth < 13 || colour === '255,255,255,255') return false;
    return !colour.endsWith(',255') || (colour === '12,12,16,255') !== (count === maxIterations);
  });
  expect(wrong).toHaveLength(0);
}

test.skipIf(isMissing)(
  'the page of a demo on three machines kills an element on another one, and the picture is whole',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'rserpool-machines-'));
    const temporary = { TMPDIR: mkdtempSync(join(folder, 'tmp-')) };
    const lan = new Lan({ insecure: false });
    onTestFinished(async () => {
      await lan.close();
      rmSync(folder, { recursive: true });
    });
    const [first, second, third] = [lan.machine(1), lan.machine(2), lan.machine(3)];
    const demo = first.runWith(temporary, 'demo', '--invite', '--json');
    const command = String((await demo.event('invitation'))['command']);
    expect(command).toMatch(/^npx --no-install rserpool demo --join 10\.9\.0\.1:\d+\/[\da-f]{32}$/);
    const words = (text: string): string[] => text.split(' ').slice(3);

    const intruder = await second
      .run(...words(command.replace(/.$/, (digit) => (digit === '0' ? '1' : '0'))))
      .end();
    expect(intruder).toMatchObject({ code: ExitCode.failure, stdout: '' });
    expect(intruder.stderr).toContain('refuses this secret');
    await demo.line('10.9.0.2 was refused');
    const near = second.runWith(temporary, ...words(command));
    await demo.line('10.9.0.2 joined the demo with F and G');
    const far = third.runWith(temporary, ...words(command));
    const page = await visit(demo, folder);
    const headings = (): Promise<string[]> => page.locator('.machine h2').allInnerTexts();
    await expect.poll(headings, patient).toEqual(['This machine', '10.9.0.2', '10.9.0.3']);

    const { number, name } = await page.evaluate<{ number: number; name: string }>(killer);
    const box = page.locator(`.component[name=${name}]`);
    const guest = ['F', 'G'].includes(name) ? near : far;
    await guest.line(`${name} was killed (SIGKILL)`);
    const [pid = 0] = processIds(await guest.line(`${name} started`));
    await expect.poll(() => isRunning(pid), patient).toBe(false);
    await expectWholePicture(page, number);
    expect(await page.locator('.notes').innerText()).toMatch(
      new RegExp(`Server [A-I] continued part \\d of Anna's picture in place of ${name}`),
    );
    await page.keyboard.press('s');
    await expect.poll(() => box.innerText(), patient).toContain('watched by R');
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    expect((await new AxeBuilder({ page }).analyze()).violations).toEqual([]);

    // A machine that loses its link ends its elements, even one that hangs.
    await page.locator('.component[name=H]').click();
    await page.keyboard.press('h');
    await far.line('H hangs');
    third.plug('down');
    expect(await far.end()).toMatchObject({
      code: ExitCode.failure,
      stderr: expect.stringContaining('is lost') as string,
    });
    expect(processIds(far.stdout).filter(isRunning)).toEqual([]);
    await expect.poll(headings, patient).toEqual(['This machine', '10.9.0.2']);

    await page.close();
    const { code, stdout } = await demo.end();
    expect(JSON.parse(stdout.split('\n').at(-1) ?? '')).toMatchObject({
      problems: [],
      killed: [name],
      pictures: { missingPoints: 0 },
    });
    expect([code, (await near.end()).code]).toEqual([ExitCode.ok, ExitCode.ok]);
    expect(processIds(stdout)).toHaveLength(15);
    expect(processIds(stdout).filter(isRunning)).toEqual([]);
    expect(readdirSync(temporary.TMPDIR)).toEqual([]);
  },
  240_000,
);
