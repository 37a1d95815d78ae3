import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { endAll } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { host, startKamailioPool } from './kamailio-pool.ts';
import { SipJsPhone } from './sip-js-phone.ts';

afterEach(endAll);

const released = (await builtRelease(lastRelease)).command;

/** nginx with its default timeouts. Its path `/quiet` leads to a WebSocket server that sends no pings. @returns its origin */
async function startNginx(folder: string, target: string): Promise<string> {
  const [port, quietPort] = await freePorts(2);
  const quiet = new WebSocketServer({ host, port: quietPort });
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path temp;`);
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off; ${paths.join(' ')}
      proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;
      server {
        listen ${host}:${port};
        location / { proxy_pass ${target.replace('ws', 'http')}; }
        location /quiet { proxy_pass http://${host}:${quietPort}; }
      }
    }`,
  );
  const nginx = spawn('nginx', ['-e', 'stderr', '-p', folder, '-c', 'nginx.conf'], { stdio: 'ignore' });
  onTestFinished(() => {
    nginx.kill();
    quiet.close();
  });
  await until(async () => (await fetch(`http://${host}:${port}/quiet`)).status === 426);
  return `ws://${host}:${port}`;
}

async function startCall(origin: string, from: string, to: string): Promise<[SipJsPhone, SipJsPhone]> {
  const caller = await new SipJsPhone(from, origin).register();
  const callee = await new SipJsPhone(to, origin).register();
  await caller.call(callee);
  return [caller, callee];
}

describe.skipIf(lacks(missingProgram('nginx') ?? missingProgram('kamailio') ?? missingProgram('openssl')))(
  'SIP.js',
  { timeout: 240_000 },
  () => {
    test('behind nginx, calls outlast its timeout and a handover, and those without a phone stop counting', async () => {
      const pool = await startKamailioPool(['--media-bypass']);
      const origin = await startNginx(pool.folder, pool.ws);
      const [ann, ben] = await startCall(origin, 'ann', 'ben');
      const [forgetful, itsPeer] = await startCall(origin, 'cleo', 'dan');
      const [closedTab] = await startCall(origin, 'eve', 'finn');
      const overTls = await new SipJsPhone('gus', pool.wss).register();
      await closedTab.agent.transport.disconnect();
      expect(await overTls.dial(closedTab)).toBe(480);

      await once(new WebSocket(`${origin}/quiet`), 'close');
      const phones = [ann, ben, itsPeer, forgetful, overTls];
      expect(phones.flatMap(({ closeCodes }) => closeCodes)).toEqual([]);
      await until(async () =>
        expect(await pool.standbyStatus()).toMatchObject({ abandonedCalls: 2, servers: [{ talking: 4 }] }),
      );

      pool.active.kill('SIGTERM');
      for (const { closeCodes } of phones) await until(() => expect(closeCodes).toEqual([1001]));
      await pool.standby.event('active');
      await forgetful.session?.dispose(); // as SimpleUser does when its connection ends
      for (const phone of phones) await phone.register();
      await until(async () =>
        expect(await pool.standbyStatus()).toMatchObject({ abandonedCalls: 4, servers: [{ talking: 2 }] }),
      );
      await itsPeer.session?.bye();
      await ben.session?.bye();
      await ann.untilHungUp();
      await until(async () =>
        expect(await pool.standbyStatus()).toMatchObject({ abandonedCalls: 2, servers: [{ talking: 0 }] }),
      );
    });

    test.each([
      ['1.0.0 to this tree', { active: released }],
      ['this tree to 1.0.0', { standby: released }],
    ])('a phone changes networks, and gets its BYE after a takeover from %s', async (_way, programs) => {
      const pool = await startKamailioPool(['--media-bypass'], programs);
      const [ann, ben] = await startCall(pool.ws, 'ann', 'ben');
      ann.sourceHost = '127.0.0.2';
      await ann.agent.transport.disconnect();
      await ann.register();
      pool.active.kill('SIGKILL');
      await pool.standby.event('active');
      for (const phone of [ann, ben]) {
        await until(() => !phone.agent.isConnected());
        await phone.register();
      }
      await ben.session?.bye();
      await ann.untilHungUp();
      await until(async () =>
        expect(await pool.standbyStatus()).toMatchObject({ registrations: 2, servers: [{ talking: 0 }] }),
      );
    });
  },
);
