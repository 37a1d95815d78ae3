// The commands that show a pool to its operator.
import assert from 'node:assert/strict';
import { ComponentGroup, encodeComponentStatus } from '@rserpool/wire';
import { startMessageServer } from '../peers/pool.ts';
import { openHttp, openUdp, resendUntil, urlOf } from '../peers/sockets.ts';
import { ports } from '../row.ts';
import type { Rows } from '../row.ts';

const watches = 'registrar.test:9901 --interval 1s';
const token = 'the-token-of-this-test';

export const observerRows: Rows = {
  dashboard: {
    program: `rserpool dashboard ${watches} --listen 0.0.0.0:${ports.service} --token ${token} --status-listen 0.0.0.0`,
    async job(job) {
      await startMessageServer(job, { pool: job.id });
      await job.retry('the new pool in the events of the page', async (signal) => {
        let events = '';
        for await (const part of await openHttp(urlOf(job, `/events?token=${token}`), signal)) {
          events += String(part);
          if (events.includes(job.id)) return;
        }
        assert.fail(`the events have ended: ${events}`);
      });
    },
  },

  top: {
    program: `rserpool top ${watches}`,
    // Without a terminal, it would look only once.
    nodeOptions: ['--import', 'data:text/javascript,process.stdout.isTTY=true'],
    printsResults: true,
    async job(job) {
      await startMessageServer(job, { pool: job.id });
      await job.printed(job.id);
    },
  },

  status: {
    program: 'rserpool status --json --listen 0.0.0.0',
    printsResults: true,
    async job(job) {
      const report = encodeComponentStatus({
        type: 'report',
        final: false,
        sender: { group: ComponentGroup.poolUser, object: BigInt(job.number) },
        timeUs: 0n,
        reportIntervalUs: 1_000_000,
        location: 'peers',
        status: job.id,
        workload: undefined,
        associations: [],
      });
      const socket = await openUdp(job.signal);
      await resendUntil(job.printed(job.id), () => socket.send(report, ports.status, job.host.address));
    },
  },
};
