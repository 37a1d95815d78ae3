// The commands that are registrars, servers and clients of pools.
import assert from 'node:assert/strict';
import { runJobs, serveScripting } from '@rserpool/jobs';
import { serveCalcApp, servePingPong } from '@rserpool/services';
import { Registrar, silent } from 'rserpool';
import type { Job } from '../job.ts';
import { request, startElement, startMessageServer } from '../peers/pool.ts';
import { expectMetrics, nextDatagram, openUdp } from '../peers/sockets.ts';
import { addresses, pool, ports } from '../row.ts';
import type { Rows } from '../row.ts';

const reportsStatus = `--status-server registrar.test:${ports.status} --status-interval 500ms`;
const metrics = `0.0.0.0:${ports.metrics}`;
/** Without it, a client gives up after 30 s without a server. */
const patientClient = `--pool ${pool} --deadline 1h --json`;

/** A new server registers, a new client finds it, and a new second registrar learns of it. */
export async function useRegistrar(job: Job): Promise<void> {
  const { id } = await startMessageServer(job);
  await job.retry('a session with the new server', async (signal) => {
    assert.equal(await request(job, 'hello', signal), `${job.id} got hello`);
  });
  // Its own group for clients keeps the peers at the registrar under test.
  const discovery =
    job.network.announce === undefined
      ? { peers: [`${job.host.address}:9901`] }
      : { announce: { asapGroup: '239.9.9.9:3863' } };
  const own = { asap: `${addresses.peers}:0`, enrp: `${addresses.peers}:0`, log: silent };
  const peer = await Registrar.start({ ...own, ...discovery });
  try {
    await job.retry('the new server at a second registrar', () => {
      const listed = peer.state.pools.flatMap(({ elements }) => elements.map(({ elementId }) => elementId));
      assert(listed.includes(id), `it lists [${listed.join()}]`);
    });
  } finally {
    await peer.stop();
  }
}

export function useEcho(job: Job): Promise<void> {
  return job.retry('an echo for a new client', async (signal) => {
    assert.equal(await request(job, job.id, signal), job.id);
  });
}

async function expectStatusReport(job: Job): Promise<void> {
  await job.retry('a status report', async (signal) => {
    const socket = await openUdp(signal, ports.status);
    await nextDatagram(socket, signal);
    socket.close();
  });
}

export const poolRows: Rows = {
  registrar: {
    program: `rserpool registrar --asap 0.0.0.0:3863 --enrp 0.0.0.0:9901 --http ${metrics} ${reportsStatus}`,
    isRegistrar: true,
    async job(job) {
      await useRegistrar(job);
      await expectMetrics(job);
      await expectStatusReport(job);
    },
  },

  'registrar-multicast': {
    program: 'rserpool registrar --announce',
    isRegistrar: true,
    usesMulticast: true,
    job: useRegistrar,
  },

  serve: {
    program: `rserpool serve echo --pool ${pool} --probes ${metrics} ${reportsStatus}`,
    async job(job) {
      await useEcho(job);
      await expectMetrics(job);
      await expectStatusReport(job);
    },
  },

  'serve-multicast': {
    program: `rserpool serve echo --pool ${pool} --announce`,
    usesMulticast: true,
    job: useEcho,
  },

  'serve-asap-worker': { program: `rserpool serve echo --pool ${pool} --asap-worker`, job: useEcho },

  'serve-scripting': {
    program: `rserpool serve scripting --pool ${pool} --allow-unsigned --jobs 1`,
    hasChildren: true,
    job: (job) =>
      job.retry('the output of a job', async (signal) => {
        let output = '';
        const write = (_to: string, data: Uint8Array): Promise<void> => {
          output += Buffer.from(data).toString();
          return Promise.resolve();
        };
        const words = ['sleep 0.3; echo {}', ':::', job.id];
        await runJobs({ words }, { pool, client: job.network, signal, write });
        assert.equal(output, `${job.id}\n`);
      }),
  },

  run: {
    program: ['rserpool', 'run', '--pool', pool, 'echo {} done', '::::', '-'],
    printsResults: true,
    async job(job) {
      await startElement(job, (options) => serveScripting({ ...options, allowUnsigned: true, jobs: 1 }));
      await job.program.write(`${job.id}\n`);
      await job.printed(`${job.id} done`);
    },
  },

  ping: {
    program: `rserpool ping ${patientClient}`,
    printsResults: true,
    async job(job) {
      const { id } = await startElement(job, servePingPong);
      await job.printed('"event":"answer"', `"elementId":${id}`);
    },
  },

  terminal: {
    program: `rserpool terminal ${patientClient}`,
    printsResults: true,
    async job(job) {
      await startMessageServer(job);
      await job.program.write(`line of ${job.id}\n`);
      await job.printed(`${job.id} got line of ${job.id}`);
    },
  },

  calcapp: {
    program: `rserpool calcapp ${patientClient} --constant --size 1000 --interval 1`,
    printsResults: true,
    async job(job) {
      const { id } = await startElement(job, serveCalcApp);
      await job.printed('"event":"job"', `${id}]`);
    },
  },
};
