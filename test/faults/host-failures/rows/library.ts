// The roles of the library, in programs/library.ts.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';
import { connect as connectBrowser } from 'rserpool/rpc/browser';
import type { Job } from '../job.ts';
import { request, startCallServer, startMessageServer } from '../peers/pool.ts';
import { expectMetrics, expectPage, urlOf } from '../peers/sockets.ts';
import { pool } from '../row.ts';
import type { Rows } from '../row.ts';
import { useEcho, useRegistrar } from './pools.ts';

type Counter = new () => { add(amount: number): number; fail(text: string): void };

interface CounterSession {
  add(amount: number, options: { signal: AbortSignal }): Promise<number>;
  fail(text: string, options: { signal: AbortSignal }): Promise<unknown>;
}

/** The default log is silent while all goes well. It omits repeated texts, and a broken stream may fail only at a later write. */
async function provokeLogEntries(job: Job, fail: (text: string) => Promise<unknown>): Promise<void> {
  for (const number of [1, 2, 3]) {
    await assert.rejects(fail(`fail ${number} of ${job.id}`));
    await sleep(50);
  }
}

async function useCounter(job: Job, session: CounterSession, signal: AbortSignal): Promise<void> {
  assert.equal(await session.add(2, { signal }), 2);
  await provokeLogEntries(job, (text) => session.fail(text, { signal }));
  assert.equal(await session.add(3, { signal }), 5);
}

async function callServer(job: Job): Promise<void> {
  await job.retry('the calls of a new client', async (signal) => {
    const client = connect<Counter>(pool, job.network);
    await useCounter(job, client.session(), signal).finally(() => void client.close());
  });
  await expectMetrics(job);
}

async function answerClient(job: Job): Promise<void> {
  await startCallServer(job);
  await expectPage(job, urlOf(job), job.id);
}

export const libraryRows: Rows = {
  'library-registrar': { program: 'node library.js registrar', isRegistrar: true, job: useRegistrar },

  'library-serve': { program: 'node library.js serve', job: callServer },

  'library-connect': { program: 'node library.js connect', job: answerClient },

  'library-connect-multicast': { program: 'node library.js connect', usesMulticast: true, job: answerClient },

  'library-element': {
    program: 'node library.js element',
    async job(job) {
      await useEcho(job);
      await job.retry('failing sessions', (signal) =>
        provokeLogEntries(job, (text) => request(job, text, signal)),
      );
    },
  },

  'library-user': {
    program: 'node library.js user',
    async job(job) {
      await startMessageServer(job);
      await expectPage(job, urlOf(job), `${job.id} got hello`);
    },
  },

  'library-handler': {
    program: 'node library.js handler',
    job: (job) =>
      job.retry('the calls of a new browser client', (signal) =>
        useCounter(job, connectBrowser<Counter>(urlOf(job, '/api')).session(), signal),
      ),
  },
};
