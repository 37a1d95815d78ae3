// The demo's figures after all servers were off for 40 s, against a count of the clients' datagrams.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { fractalPpid, pingPongPpid } from '@rserpool/wire';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { describeInBrowsers, expectText, patient, totalsOf } from '../../live-page/test/browser.ts';

afterAll(endAll);

const outageMs = 40_000;
const [tileWidth, tileHeight, tilesPerPicture] = [108, 72, 6];
const longestPause = 'longest pause, including painting';

/** A line of wire-tap.js. */
interface TappedMessage {
  readonly direction: 'in' | 'out';
  readonly atMs: number;
  /** Tells the associations apart. */
  readonly tag: number;
  readonly tsn: number;
  readonly protocol: number;
  /** Its first 16 bytes, in hexadecimal. */
  readonly start: string;
}

/** What one client has sent and received, by the message formats of RSPLIB's services. */
function countOnWire(file: string) {
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  const tapped = lines.map((line) => JSON.parse(line) as TappedMessage);
  const retransmissions = Map.groupBy(tapped, ({ direction, tag, tsn }) => `${direction} ${tag} ${tsn}`);
  const messages = [...retransmissions.values()].flatMap((copies) => copies.slice(0, 1));
  const select = (direction: string, protocol: number) =>
    messages.filter((message) => message.direction === direction && message.protocol === protocol);
  const countNumbers = (some: readonly TappedMessage[]) =>
    new Set(some.map(({ start }) => start.slice(8, 24))).size;
  const pongs = select('in', pingPongPpid);
  const completeTiles = select('in', fractalPpid).filter(({ start }) => {
    const [x = 0, y = 0, points = 0] = [4, 8, 12].map((at) => Buffer.from(start, 'hex').readUInt32BE(at));
    return y * tileWidth + x + points === tileWidth * tileHeight;
  });
  return {
    sent: countNumbers(select('out', pingPongPpid)),
    answered: countNumbers(pongs),
    pictures: Math.floor(completeTiles.length / tilesPerPicture),
    pingPausesMs: pongs.flatMap(({ tag, atMs }, index) => {
      const previous = pongs[index - 1];
      return previous === undefined || previous.tag === tag ? [] : atMs - previous.atMs;
    }),
  };
}

describeInBrowsers(
  'the demo',
  (open) => {
    test('after 40 s without a server, its header, log and last screen equal the count on the wire', async () => {
      const folder = mkdtempSync(join(tmpdir(), 'rserpool-outage-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const tap = `NODE_OPTIONS=--import=${new URL('wire-tap.js', import.meta.url).href}`;
      const demo = new CliProcess(['demo', '--duration', '1h', '--transport', 'sctp-udp'], {
        within: ['env', tap, `WIRE_TAP_FOLDER=${folder}`],
      });
      const page = await open(/http\S+/.exec(await demo.line('To watch'))?.[0] ?? '');
      const total = async (label: string) => Number.parseInt((await totalsOf(page))[label] ?? '0');
      const percents = async () =>
        (await page.locator('figcaption span').allTextContents()).map((text) => Number.parseInt(text));
      await expectText(page, '[role=status]').toBe('');
      await expect.poll(async () => (await percents())[0], patient).toBeGreaterThan(0);

      for (let killed = 1; killed <= 5; killed++) {
        await page.getByRole('button', { name: /^Kill the busiest/ }).click();
        await expect.poll(() => page.locator('.component.off').count(), patient).toBe(killed);
      }
      await expectText(page, '[name=Anna]').toContain('looks for a server');
      await expectText(page, '[name=Ben]').toContain('looks for a server');
      const pausedMs = await total(longestPause);
      await expect
        .poll(() => total(longestPause), { timeout: outageMs + patient.timeout })
        .toBeGreaterThan(pausedMs + outageMs);
      expect(await total('pings waiting')).toBeGreaterThan(100);
      expect(await totalsOf(page)).toMatchObject({ 'pings lost': '0', 'points lost': '0' });

      await page.getByRole('button', { name: /^Start everything/ }).click();
      await expect.poll(() => total('pictures'), patient).toBeGreaterThanOrEqual(2);
      await expect.poll(() => totalsOf(page), patient).toMatchObject({ 'pings waiting': '0' });
      // A picture that completes during the shutdown could be on the wire, and yet be cancelled.
      await expect
        .poll(async () => (await percents()).filter((percent) => percent > 60 && percent < 100), patient)
        .toEqual([]);
      demo.kill('SIGINT');
      const { stdout } = await demo.end();
      await expectText(page, '[role=status]').toContain('The demo has ended');

      const wire = { Anna: countOnWire(join(folder, 'Anna')), Ben: countOnWire(join(folder, 'Ben')) };
      for (const [client, { sent, answered, pingPausesMs }] of Object.entries(wire)) {
        expect(answered).toBe(sent);
        expect(
          stdout.match(new RegExp(`^${client} +\\d+ +\\d+ +\\d+`, 'gm'))?.map((row) => row.split(/ +/)),
        ).toEqual([[client, `${sent}`, `${answered}`, '0']]);
        const pauses = stdout.matchAll(new RegExp(`^${client}'s pings +\\w +\\w +(\\d+) ms$`, 'gm'));
        const pausesMs = Array.from(pauses, ([, ms]) => Number(ms));
        expect(pausesMs).toHaveLength(pingPausesMs.length);
        expect(Math.max(...pingPausesMs)).toBeGreaterThan(outageMs);
        expect(Math.max(...pausesMs) / Math.max(...pingPausesMs)).toBeCloseTo(1, 1);
      }
      const loggedPausesMs = Array.from(stdout.matchAll(/ continued .* a pause of (\d+) ms$/gm), ([, ms]) =>
        Number(ms),
      );
      const expected = {
        'pings answered': `${wire.Anna.answered + wire.Ben.answered}`,
        'pings lost': '0',
        pictures: `${wire.Anna.pictures + wire.Ben.pictures}`,
        'points lost': '0',
        'sessions moved': `${loggedPausesMs.length}`,
        [longestPause]: `${Math.max(...loggedPausesMs)} ms`,
      };
      expect(await totalsOf(page)).toEqual({ ...expected, 'pings waiting': '0' });
      for (const [name, value] of Object.entries(expected))
        expect(stdout).toMatch(new RegExp(`^${name} +${value}$`, 'm'));
      expect(stdout.split('\n').at(-1)).toBe('Nothing was lost.');
    });
  },
  ['chromium'],
);
