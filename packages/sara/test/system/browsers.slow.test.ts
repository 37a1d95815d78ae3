import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { endAll } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { buildSync } from 'esbuild';
import { chromium } from 'playwright-core';
import type { Page } from 'playwright-core';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { host, startKamailioPool } from './kamailio-pool.ts';

afterEach(endAll);

/** Kamailio behind two dispatchers, and two browsers that have registered there: Ann's over TLS, and Ben's without. */
async function start(...options: readonly string[]) {
  const { active, ws, wss } = await startKamailioPool(options);
  const [web] = await freePorts(1);
  const entryPoints = [fileURLToPath(new URL('browser-phone.js', import.meta.url))];
  const script = buildSync({ entryPoints, bundle: true, write: false }).outputFiles[0]?.text;
  const site = createServer(({ url }, response) =>
    response.end(url === '/phone.js' ? script : '<!doctype html><script src="/phone.js"></script>'),
  ).listen(web, host);
  onTestFinished(() => void site.close());

  const browser = await chromium.launch({
    executablePath: String(execFileSync('which', ['chromium'])).trim(),
    args: ['--use-fake-device-for-media-stream', '--allow-loopback-in-peer-connection'],
  });
  onTestFinished(() => browser.close());
  const open = async (user: string, url: string): Promise<Page> => {
    const page = await browser.newPage({ ignoreHTTPSErrors: true, permissions: ['microphone'] });
    await page.goto(`http://${host}:${web}/?user=${user}&url=${url}`);
    await shows(page, 'registered with digest');
    return page;
  };
  return {
    active,
    ann: await open('ann', wss),
    ben: await open('ben', ws),
  };
}

/** Waits for an event of the phone, and forgets all events so far. */
async function shows(page: Page, event: string): Promise<void> {
  await until(async () => expect(await page.evaluate('phone.events')).toContain(event));
  await page.evaluate('phone.events.length = 0');
}

async function hears(page: Page): Promise<void> {
  const energy = (): Promise<number> => page.evaluate('phone.heardEnergy()');
  const before = await energy();
  await until(async () => expect(await energy()).toBeGreaterThan(before + 0.01));
}

describe.skipIf(lacks(missingProgram('chromium') ?? missingProgram('kamailio') ?? missingProgram('openssl')))(
  'JsSIP in Chromium',
  { timeout: 180_000 },
  () => {
    test('registers with digest, calls another browser, and hangs up after a takeover', async () => {
      const { active, ann, ben } = await start('--media-bypass');
      await ann.evaluate('phone.call("ben")');
      for (const page of [ann, ben]) await shows(page, 'confirmed');
      for (const page of [ann, ben]) await hears(page);
      active.kill('SIGKILL');
      for (const page of [ann, ben]) await shows(page, 'registered with digest');
      for (const page of [ann, ben]) await hears(page);
      await ben.evaluate('phone.session.hold()');
      await shows(ann, 'hold');
      await ann.evaluate('phone.session.terminate()');
      await shows(ben, 'ended by remote');
      await ben.evaluate('phone.call("ann")');
      await shows(ann, 'confirmed');
      await hears(ann);
    });

    test('without a media bypass, the caller and the log say what is missing', async () => {
      const { active, ann } = await start();
      await ann.evaluate('phone.call("ben")');
      await shows(ann, 'failed: WebRTC Needs Media Bypass');
      await until(() => expect(active.stderr).toContain('needs-media-bypass'));
    });
  },
);
