import { freePorts } from '@rserpool/testkit';
import { lacks, missingLoopbackMulticast } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { PoolElement, PoolUser, Registrar, addressText } from '../src/index.ts';
import { echo, patientTimers } from './world.ts';

const [asapPort = 0, enrpPort = 0] = await freePorts(2);
const loopback = {
  interfaces: ['127.0.0.1'],
  asapGroup: `224.0.1.185:${asapPort}`,
  enrpGroup: `224.0.1.184:${enrpPort}`,
  ttl: 1,
};

test.skipIf(lacks(await missingLoopbackMulticast()))(
  'with multicast, registrars, elements and users find each other without configuration',
  async () => {
    const ports = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0', announce: loopback };
    const timers = { ...patientTimers, mentorDiscoveryMs: 400, serverAnnounceMs: 100 };
    const one = await Registrar.start({ ...ports, timers, registrarId: 1 });
    const two = await Registrar.start({ ...ports, timers, registrarId: 2 });
    await until(() => one.state.peers.length === 1 && two.state.peers.length === 1);
    const registrars: string[] = []; // not the one that may run on this machine
    const element = await PoolElement.register({
      registrars,
      announce: loopback,
      pool: 'TestPool',
      elementId: 7,
      commits: false,
      serve: echo('x'),
    });
    const user = new PoolUser({ registrars, announce: loopback });
    await until(() => [one, two].every(({ state }) => state.pools[0]?.elements[0]?.elementId === 7));
    const session = await user.openSession('TestPool', { commits: false });
    expect(session.state.element).toMatchObject({ elementId: 7 });
    const { home } = element.state;
    expect([one.asapAddress, two.asapAddress]).toContain(home && `${home.protocol}://${addressText(home)}`);
    await user.close();
    await element.deregister();
    await one.stop();
    await two.stop();
  },
);
