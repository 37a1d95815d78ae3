import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { until } from '@rserpool/testkit/until';
import { PoolElement, PoolUser, silent } from 'rserpool';
import { afterEach, expect, onTestFinished, test } from 'vitest';

afterEach(endAll);

const delayMs = 100;
const later = (act: () => unknown) => void setTimeout(act, delayMs);
const metrics = async (http: string) => (await fetch(`${http}/metrics`)).text();

async function registrarAt(asap: string, ...options: string[]) {
  const addresses = ['--asap', asap, '--enrp', '127.0.0.1:0', '--http', '127.0.0.1:0'];
  const process = new CliProcess(['registrar', '--json', ...addresses, ...options]);
  const { enrp, http } = await process.event('ready');
  return { process, enrp: String(enrp), http: `http://${String(http)}` };
}

/** A long line to a port. @returns the address to use in its place */
async function farAddress(protocol: 'sctp' | 'tcp', port: number): Promise<string> {
  const [linePort = 0] = await freePorts(1);
  if (protocol === 'tcp') {
    const line = createServer({ noDelay: true }, (near) => {
      const far = connect({ port, host: '127.0.0.1', noDelay: true });
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        from.on('data', (data) => later(() => to.write(data)));
        from.on('close', () => later(() => to.destroy())).on('error', () => undefined);
      }
    });
    await once(line.listen(linePort, '127.0.0.1'), 'listening');
    onTestFinished(() => void line.close());
    return `tcp://127.0.0.1:${linePort}`;
  }
  const line = createSocket('udp4').unref();
  const ends = new Map<number, typeof line>();
  line.on('message', (packet, source) => {
    const back = (reply: Buffer) => later(() => line.send(reply, source.port, '127.0.0.1'));
    const end = ends.get(source.port) ?? createSocket('udp4', back).unref();
    ends.set(source.port, end);
    later(() => end.send(packet, port, '127.0.0.1'));
  });
  await once(line.bind(linePort, '127.0.0.1'), 'listening');
  return `sctp://127.0.0.1:${port}?udp=${linePort}`;
}

/** The distance of each server, as a registrar has it. */
async function distancesAt(http: string): Promise<number[]> {
  const state = await (await fetch(`${http}/state`)).text();
  return [...state.matchAll(/"distanceMs":\s*(\d+)/g)].map(([, value]) => Number(value));
}

test.each(['sctp', 'tcp'] as const)(
  'over %s, a far server is never near, and processes return to the registrar of their site',
  async (protocol) => {
    const [nearPort = 0, farPort = 0] = await freePorts(2);
    const at = (port: number) => `${protocol}://127.0.0.1:${port}`;
    const line = await farAddress(protocol, farPort);
    // The registrar's list must not show a way around the line.
    const far = await registrarAt(at(farPort), ...(protocol === 'tcp' ? ['--advertise-asap', line] : []));
    const registrars = [at(nearPort), line];
    const named = registrars.flatMap((address) => ['--registrar', address]);
    const policy = ['--policy', 'least-used-dpf:0.001'];
    const command = new CliProcess(['serve', 'echo', '--json', '--nearest-registrar', ...policy, ...named]);
    await command.event('ready');
    // A busy machine prolongs the first measurement, and keep-alives correct that.
    expect((await distancesAt(far.http))[0]).toBeGreaterThanOrEqual(delayMs);
    await until(async () => expect(new Set(await distancesAt(far.http))).toEqual(new Set([delayMs])));

    const options = { registrars, nearestRegistrar: true, log: silent, timeoutMs: 30_000 };
    const server = await PoolElement.register({
      ...options,
      pool: 'counter',
      commits: false,
      async serve(session) {
        let count = 0;
        for await (const message of session) await session.send(`${message.text()} ${++count}`);
      },
    });
    onTestFinished(() => server.abort());
    const user = new PoolUser({ registrars, nearestRegistrar: true, log: silent });
    onTestFinished(() => user.close());
    let userPort: number | undefined;
    user.on('event', (event) => event.type === 'home-found' && (userPort = event.registrar.port));
    const session = await user.openSession('counter', { commits: false, timeoutMs: 30_000 });

    const near = await registrarAt(at(nearPort), '--peer', far.enrp);
    let count = 0;
    await until(async () => {
      expect((await session.request('next')).text()).toBe(`next ${++count}`);
      expect(await metrics(near.http)).toMatch(/elements_owned{.*} 2/);
      expect(userPort).toBe(nearPort);
    });
    await until(async () => expect(new Set(await distancesAt(near.http))).toEqual(new Set([0])));
    expect((await session.request('next')).text()).toBe(`next ${count + 1}`);
    expect(await metrics(far.http)).toMatch(/elements_removed_total{.*} 0/);

    far.process.kill('SIGKILL');
    await near.process.line('no peer can be reached', 'stderr');
    expect(await metrics(near.http)).toMatch(/registrar_isolated{.*} 1/);
    expect((await fetch(`${near.http}/readyz`)).status).toBe(200);
  },
  120_000,
);

test('servers that a restarted registrar rejects warn, show it in their metrics, and return', async () => {
  const [asap = '', probes = '', registerMetrics = ''] = (await freePorts(3)).map(
    (port) => `127.0.0.1:${port}`,
  );
  const before = await registrarAt(asap);
  const shared = ['--registrar', asap, '--json'];
  const served = new CliProcess(['serve', 'echo', '--pool', 'a', '--probes', probes, ...shared]);
  await served.event('ready');
  const service = `tcp:${probes.split(':')[1]}`;
  const registered = new CliProcess(['register', 'b', service, '--metrics', registerMetrics, ...shared]);
  await registered.event('registered');
  const gauges = async () =>
    (await Promise.all([probes, registerMetrics].map((address) => metrics(`http://${address}`)))).map(
      (text) => /_registered{.*} (\d)/.exec(text)?.[1],
    );
  expect(await gauges()).toEqual(['1', '1']);

  for (const process of [served, registered]) process.kill('SIGSTOP');
  before.process.kill('SIGKILL');
  await before.process.end();
  await registrarAt(asap);
  const others = await Promise.all(
    ['a', 'b'].map((pool) =>
      PoolElement.register({
        pool,
        registrars: [asap],
        policy: { name: 'random' },
        commits: false,
        serve: () => undefined,
        log: silent,
      }),
    ),
  );
  for (const process of [served, registered]) process.kill('SIGCONT');
  for (const process of [served, registered])
    expect(await process.line('out of its pool', 'stderr')).toContain('the pool has another policy');
  await sleep(7_000);
  expect(await gauges()).toEqual(['0', '0']);
  expect((await fetch(`http://${probes}/readyz`)).status).toBe(200);

  await Promise.all(others.map((other) => other.deregister()));
  await until(async () => expect(await gauges()).toEqual(['1', '1']));
  for (const { stderr } of [served, registered]) {
    expect(stderr.match(/registration refused/g)).toHaveLength(1);
    expect(stderr.match(/out of its pool/g)).toHaveLength(1);
  }
}, 120_000);
