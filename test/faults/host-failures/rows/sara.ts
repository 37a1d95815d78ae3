// SARA: a dispatcher with each protocol and data plane, both halves of a pair, and the commands around them.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { readStatus } from '@rserpool/sara';
import type { Subprocess } from '@rserpool/runtime/subprocess';
import type { Job } from '../job.ts';
import { addressOf, joinPool, resolveProgram } from '../peers/pool.ts';
import { startCamera, watchCamera } from '../peers/rtsp.ts';
import { SipCall, joinWithSipServer, startSipServer } from '../peers/sip.ts';
import type { SipTarget } from '../peers/sip.ts';
import { expectMetrics, expectPage, untilWritten } from '../peers/sockets.ts';
import { addresses, pool, ports } from '../row.ts';
import type { Rows } from '../row.ts';

const sipPort = 5060;
const rtspPort = 554;
/** A frozen dispatcher keeps the virtual IP for some seconds. */
const takeoverLimitMs = 16_000;
/** By default, a dispatcher would reject calls when the machine of the sweep is busy. */
const dispatcher = `rserpool sara dispatcher --pool ${pool} --admission calls --http 0.0.0.0:${ports.metrics}`;
const virtualIp = `--address ${addresses.virtual} --interface eth0`;
const node = `rserpool sara node --pool ${pool}`;
/** The folder of the secrets, from a companion's folder and from the program's. */
const secrets = { companion: 'secrets', program: '../secrets' };

const atProgram: SipTarget = { host: addresses.program, port: sipPort, transport: 'UDP' };
const atVirtualIp: SipTarget = { ...atProgram, host: addresses.virtual };

function callAndHangUp(job: Job, target: SipTarget, serverTag = job.id): Promise<void> {
  return job.retry(`a call over ${target.transport}`, async (signal) => {
    await (await SipCall.dial(target, serverTag, signal)).hangUp();
  });
}

function watch(job: Job, host: string, cameraName: string): Promise<void> {
  return job.retry('a video stream', async (signal) => {
    assert.equal(await watchCamera(host, rtspPort, signal), cameraName);
  });
}

async function whileFrozen<T>(process: Subprocess, work: () => Promise<T>): Promise<T> {
  process.kill('SIGSTOP');
  return work().finally(() => process.kill('SIGCONT'));
}

/** With direct server return, the host of a SIP server runs these. */
function directSipServer(host: string, dispatcherHost: string): readonly [node: string, server: string] {
  return [
    `${node} --service udp:${host}:${sipPort} --address ${addresses.virtual} --dispatcher ${dispatcherHost}:${ports.metrics}`,
    `node backend.js sip ${sipPort} ${host} ${addresses.virtual}`,
  ];
}

function directTcpServer(protocol: 'http' | 'rtsp', port: number): readonly string[] {
  return [
    `${node} --service tcp:${port} --address ${addresses.virtual}`,
    `node backend.js ${protocol} ${port}`,
  ];
}

/** A direct dispatcher keeps its server without a registrar, so a call alone would not show that the server is still in the pool. */
async function expectRegistration(job: Job): Promise<void> {
  await job.retry('the server at the registrar', (signal) => resolveProgram(job, signal));
}

/** The command lines of two dispatchers with one virtual IP. */
function pairWith(dataPlane: string): Pick<Rows[string], 'program' | 'companions'> {
  const half = (id: number, own: string, partner: string, folder: string): string =>
    `${dispatcher} ${virtualIp} --data-plane ${dataPlane} --id ${id} --listen ${own} --partner ${partner} ` +
    `--partner-keys ${folder}/partner-keys.txt --takeover-after 2s`;
  return {
    program: half(1, addresses.program, addresses.second, secrets.program),
    companions: { secondHost: [half(2, addresses.second, addresses.program, secrets.companion)] },
  };
}

/**
 * Either dispatcher can hide that the other is stuck. So each one is frozen in turn, and the other must continue a call and take a new one.
 * @param role that of the program after the job, when the next failure begins
 */
async function usePair(job: Job, role: 'active' | 'standby'): Promise<void> {
  const [partner] = job.secondHost;
  assert(partner !== undefined);
  await joinWithSipServer(job);
  await callAndHangUp(job, atVirtualIp);
  for (const frozen of role === 'active' ? [job.program, partner] : [partner, job.program]) {
    const taker = frozen === partner ? 'the program' : 'its partner';
    await job.retry(
      `a takeover by ${taker}`,
      async (signal) => {
        await untilStandbyIsReady(signal);
        const call = await SipCall.dial(atVirtualIp, job.id, signal);
        await whileFrozen(frozen, async () => {
          await (await SipCall.dial(atVirtualIp, job.id, signal)).hangUp();
          await call.expectEcho();
          await call.hangUp();
        });
      },
      takeoverLimitMs,
    );
  }
  await job.retry('a standby', untilStandbyIsReady);
}

async function untilStandbyIsReady(signal: AbortSignal): Promise<void> {
  for (;;) {
    const hosts = [addresses.program, addresses.second];
    const states = await Promise.all(hosts.map((host) => readStatus({ host, port: ports.metrics })));
    if (states.every((state) => state?.isStandbyReady)) return;
    assert(
      !signal.aborted,
      `no standby is ready; the roles are ${states.map((state) => state?.role).join(' and ')}`,
    );
    await sleep(300);
  }
}

export const saraRows: Rows = {
  'sara-active': {
    ...pairWith('kernel'),
    hasFixedAddress: true,
    hasChildren: true,
    job: (job) => usePair(job, 'active'),
  },

  'sara-standby': {
    ...pairWith('proxy'),
    hasFixedAddress: true,
    hasChildren: true,
    job: (job) => usePair(job, 'standby'),
  },

  'sara-proxy': {
    program: `${dispatcher} --address ${addresses.program} --call-records calls.json`,
    hasFixedAddress: true,
    async job(job) {
      await joinWithSipServer(job);
      await job.retry('a call and its record', async (signal) => {
        const call = await SipCall.dial(atProgram, job.id, signal);
        await call.hangUp();
        await untilWritten(job, 'calls.json', call.id, signal);
      });
      await expectMetrics(job);
    },
  },

  'sara-tls': {
    program: `${dispatcher} ${virtualIp} --sip-tls-certificate ${secrets.program}/sara.pem`,
    hasChildren: true,
    async job(job) {
      await joinWithSipServer(job, 'tcp');
      await callAndHangUp(job, { ...atVirtualIp, transport: 'TCP' });
      await callAndHangUp(job, { ...atVirtualIp, transport: 'TLS', port: sipPort + 1 });
    },
  },

  'sara-kernel': {
    program: `${dispatcher} --address ${addresses.program} --data-plane kernel`,
    hasFixedAddress: true,
    hasChildren: true,
    async job(job) {
      await joinWithSipServer(job);
      await job.retry('audio that the kernel relays', async (signal) => {
        const call = await SipCall.dial(atProgram, job.id, signal);
        await sleep(500); // the rules follow the first packets
        await whileFrozen(job.program, () => call.expectEcho());
        await call.hangUp();
      });
    },
  },

  'sara-rtsp': {
    program: `${dispatcher} --rtsp --address ${addresses.program}`,
    hasFixedAddress: true,
    async job(job) {
      const port = await startCamera(job.id, addresses.peers, 0, job.signal);
      await joinPool(job, { service: `tcp:${addresses.peers}:${port}` });
      await watch(job, addresses.program, job.id);
    },
  },

  'sara-direct-sip': {
    program: `${dispatcher} ${virtualIp} --data-plane direct`,
    companions: { secondHost: directSipServer(addresses.second, addresses.program) },
    hasFixedAddress: true,
    hasChildren: true,
    async job(job) {
      await expectRegistration(job);
      await callAndHangUp(job, atVirtualIp, 'backend');
    },
  },

  'sara-direct-rtsp': {
    program: `${dispatcher} ${virtualIp} --data-plane direct --rtsp`,
    companions: { secondHost: directTcpServer('rtsp', rtspPort) },
    hasChildren: true,
    async job(job) {
      await expectRegistration(job);
      await watch(job, addresses.virtual, 'backend');
    },
  },

  'sara-direct-tcp': {
    program: `${dispatcher} --tcp --address ${addresses.virtual}:${ports.service} --interface eth0`,
    companions: { secondHost: directTcpServer('http', ports.service) },
    hasChildren: true,
    async job(job) {
      await expectRegistration(job);
      await expectPage(job, `http://${addresses.virtual}:${ports.service}/`, 'backend');
    },
  },

  'sara-node': {
    program: `${node} --service tcp:${rtspPort}`,
    companions: { sameHost: [`node backend.js rtsp ${rtspPort}`] },
    job: (job) =>
      job.retry('a stream from the address that the registrar lists', async (signal) => {
        const { host, port } = addressOf(await resolveProgram(job, signal));
        assert.equal(await watchCamera(host, port, signal), 'backend');
      }),
  },

  'sara-node-direct': {
    program: directSipServer(addresses.program, addresses.second)[0],
    companions: {
      sameHost: [directSipServer(addresses.program, addresses.second)[1]],
      secondHost: [`${dispatcher} ${virtualIp} --data-plane direct`],
    },
    hasFixedAddress: true,
    hasChildren: true,
    async job(job) {
      await expectRegistration(job);
      await callAndHangUp(job, atVirtualIp, 'backend');
    },
  },

  'sara-answer': {
    program: `rserpool sara answer --pool ${pool} --address ${addresses.program}:${sipPort} --name answer`,
    hasFixedAddress: true,
    async job(job) {
      await expectRegistration(job);
      await callAndHangUp(job, atProgram, 'answer');
    },
  },

  'sara-call': {
    program: `rserpool sara call --address ${addresses.peers}:${sipPort}`,
    async job(job) {
      let calls = 0;
      await startSipServer(job, sipPort, (count) => (calls = count));
      await job.retry('a call at the new server', () => assert(calls > 0, 'nobody calls'));
    },
  },

  'sara-status': {
    program: `rserpool sara status ${addresses.second}:${ports.metrics} --watch --json`,
    companions: { secondHost: [`${dispatcher} --address ${addresses.second}`] },
    printsResults: true,
    async job(job) {
      const { id } = await joinWithSipServer(job);
      await job.printed(`"elementId":${id}`);
    },
  },
};
