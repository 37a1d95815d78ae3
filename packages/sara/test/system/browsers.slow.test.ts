import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { buildSync } from 'esbuild';
import { chromium } from 'playwright-core';
import type { Page } from 'playwright-core';
import { afterEach, describe, expect, onTestFailed, onTestFinished, test } from 'vitest';

afterEach(endAll);

const host = '127.0.0.1';
const kamailioConfiguration = (port: number): string => `listen=udp:${host}:${port}
children=1
auto_aliases=no
${['tm', 'sl', 'rr', 'pv', 'siputils', 'usrloc', 'registrar', 'auth'].map((name) => `loadmodule "${name}"`).join('\n')}
modparam("registrar", "use_path", 1)
modparam("registrar", "path_mode", 0)
modparam("registrar", "gruu_enabled", 0)
request_route {
  if (has_totag() || method == "CANCEL") {
    if (loose_route() || t_check_trans()) t_relay();
    exit;
  }
  if (method == "OPTIONS") { sl_send_reply("200", "OK"); exit; }
  if (!pv_auth_check("$fd", "secret", "0", "0")) { auth_challenge("$fd", "1"); exit; }
  if (method == "REGISTER") { save("location"); exit; }
  if (!lookup("location")) { sl_send_reply("404", "Not Found"); exit; }
  record_route();
  t_relay();
}
`;

/** Kamailio behind two dispatchers, and two browsers that have registered there: Ann's over TLS, and Ben's without. */
async function start(...options: readonly string[]) {
  const [sip, tls, ws, wss, server = 0, web, ...partners] = await freePorts(8);
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-browsers-'));
  const [pem, configuration] = [join(folder, 'sara.pem'), join(folder, 'kamailio.cfg')];
  const request = `req -x509 -nodes -newkey rsa:2048 -subj /CN=${host} -keyout -`;
  writeFileSync(pem, execFileSync('openssl', request.split(' '), { stdio: 'pipe' }));
  writeFileSync(configuration, kamailioConfiguration(server));
  const kamailio = spawn('kamailio', ['-DD', '-E', '-f', configuration, '-Y', folder], { stdio: 'ignore' });
  const entryPoints = [fileURLToPath(new URL('browser-phone.js', import.meta.url))];
  const script = buildSync({ entryPoints, bundle: true, write: false }).outputFiles[0]?.text;
  const site = createServer(({ url }, response) =>
    response.end(url === '/phone.js' ? script : '<!doctype html><script src="/phone.js"></script>'),
  ).listen(web, host);
  onTestFinished(() => {
    kamailio.kill();
    site.close();
    rmSync(folder, { recursive: true });
  });

  const shared = ['--registrar', (await startRegistrar()).asap, '--json'];
  await new CliProcess(['register', 'SipServers', `udp:${host}:${server}`, ...shared]).event('registered');
  const startDispatcher = (index: number): CliProcess => {
    const line = `sara dispatcher --address ${host}:${sip} --admission calls --takeover-after 3
      --sip-tls-port ${tls} --sip-ws-port ${ws} --sip-wss-port ${wss}
      --id ${1 + index} --listen ${host}:${partners[index]} --partner ${host}:${partners[1 - index]}`;
    const started = new CliProcess([
      ...line.split(/\s+/),
      '--sip-tls-certificate',
      pem,
      ...shared,
      ...options,
    ]);
    onTestFailed(() => console.log(started.stdout, started.stderr));
    return started;
  };
  const active = startDispatcher(0);
  await active.event('active');
  await startDispatcher(1).event('standby-ready');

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
    ann: await open('ann', `wss://${host}:${wss}`),
    ben: await open('ben', `ws://${host}:${ws}`),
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
