// The dashboard's page with three registrars, TLS and 100 servers.
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { PoolElement, silent } from 'rserpool';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { describeInBrowsers, expectText, patient, phone, totalsOf } from '../../live-page/test/browser.ts';
import { TestKeys } from './test-keys.ts';

afterEach(endAll);

const status = '[role=status]';

describeInBrowsers('the dashboard', (open) => {
  async function openDashboard(...options: readonly string[]) {
    const dashboard = new CliProcess(['dashboard', '--interval', '500ms', ...options]);
    const page = await open((await dashboard.line('dashboard ready: ')).replace('dashboard ready: ', ''));
    const expectCount = (selector: string) => expect.poll(() => page.locator(selector).count(), patient);
    return { dashboard, page, expectCount };
  }

  test('of 100 servers at three registrars with TLS, it greys out those that no registrar vouches for', async () => {
    const keys = new TestKeys();
    onTestFinished(() => keys.remove());
    await keys.update();
    const options = [...keys.as('registrar'), '--timer', 'maxTimeNoResponseMs=600000']; // so that none takes over
    const first = await startRegistrar('--id', '0xa1', ...options);
    const startPeer = (id: string) => startRegistrar('--id', id, '--peer', first.enrp, ...options);
    const registrars = [first, await startPeer('0xa2'), await startPeer('0xa3')];
    const elements: PoolElement[] = [];
    onTestFinished(async () => {
      await Promise.all(elements.map((element) => element.deregister(200)));
    });
    for (let elementId = 1; elementId <= 100; elementId++) {
      const element = await PoolElement.register({
        ...{ pool: elementId <= 60 ? 'orders' : 'payments', elementId, service: `tcp:${8000 + elementId}` },
        ...{ registrars: [registrars[elementId % 3]?.asap ?? ''], credential: keys.path('server') },
        ...{ drainTimeoutMs: 0, log: silent }, // no program has that port
      });
      elements.push(element);
    }
    const { dashboard, page, expectCount } = await openDashboard(first.enrp, ...keys.as('operator'));
    await expect
      .poll(() => totalsOf(page), patient)
      .toMatchObject({ registrars: '3 of 3', pools: '2', servers: '100' });
    await expectText(page, status).toBe('');
    await expectCount('.server:not(.old)').toBe(100);

    // The other two go on listing its 33 servers, but do not check them.
    first.process.kill('SIGSTOP');
    await expectCount('.server.old').toBe(33);
    await expectText(page, '.group:first-child:has(.server) h2').toMatch(
      /^orders 60 servers, 20 not confirmed for \d+ s/,
    );
    first.process.kill('SIGCONT');
    await expectCount('.server:not(.old)').toBe(100);

    dashboard.kill('SIGSTOP');
    await expectText(page, status).toMatch(/^The dashboard's process does not answer\. .* \d+ s ago/);
    await expectCount('main.old').toBe(1);
    dashboard.kill('SIGCONT');
    await expectCount('.old').toBe(0);

    for (const registrar of registrars) registrar.process.kill('SIGSTOP');
    await expect.poll(() => totalsOf(page), patient).toMatchObject({ registrars: '0 of 3' });
    await expectText(page, status).toMatch(
      /^No registrar answers with a list\. .* as they were \d+ s ago\.$/,
    );
    await expectCount('.server:not(.old)').toBe(0);
    await page.setViewportSize(phone);
    expect(
      await page.evaluate('document.documentElement.scrollWidth - document.documentElement.clientWidth'),
    ).toBe(0);
  });

  test('a server that dies after the only registrar is shown with its age, as is all when the dashboard ends', async () => {
    const registrar = await startRegistrar();
    const server = new CliProcess(['serve', 'echo', '--id', '0xe1', '--registrar', registrar.asap]);
    const { dashboard, page, expectCount } = await openDashboard(registrar.enrp, '--timeout', '2s');
    await expectText(page, '.selected small').toMatch(/^state serving .* · watched by R1/);

    registrar.process.kill('SIGKILL');
    server.kill('SIGKILL');
    await expectText(page, '.server.old').toMatch(/as of \d+ s ago/);
    await expectText(page, '.selected small').toMatch(
      /^as of \d+ s ago · state serving .* last watched by R1/,
    );
    expect(await page.locator('.totals .old dt').allTextContents()).toEqual(
      expect.arrayContaining(['pool', 'server']),
    );
    const notice = await page.locator(status).textContent();
    expect(notice).toMatch(/^No registrar answers with a list\./);
    await expectText(page, status).not.toBe(notice); // the age grows

    dashboard.kill('SIGTERM');
    await expectText(page, status).toMatch(/^The dashboard's process cannot be reached\. .* \d+ s ago/);
    await expectCount('main.old').toBe(1);

    // A dashboard that has never reached a registrar does not claim that there are no servers.
    const later = await openDashboard(
      registrar.enrp,
      '--timeout',
      '2s',
      '--listen',
      new URL(page.url()).host,
    );
    await expectText(page, status).toMatch(/^This link is no longer valid: .* \d+ s ago\.$/);
    await expectText(later.page, status).toBe('No registrar has listed the servers yet.');
    await expectText(later.page, '.map').toContain('does not answer');
    expect(await totalsOf(later.page)).toEqual({ registrar: '0 of 1' });
    expect(await later.page.locator('.map').textContent()).toContain('The servers are not known.');
    await startRegistrar('--enrp', registrar.enrp);
    await expectText(later.page, '.notes').toContain('Registrar R1 answers for the first time');
  });
});
