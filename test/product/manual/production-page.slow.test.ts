// Checks what docs/operations/production.md and draining.md say about RPC servers and their clients, with the default timeouts.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { until } from '@rserpool/testkit/until';
import { PoolUser, Registrar, silent } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { expect, onTestFinished, test } from 'vitest';

async function startPool() {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
  onTestFinished(() => registrar.stop());
  const network = { registrars: [registrar.asapAddress], log: silent };
  async function addServer(track: string, more: { healthy?: () => boolean; probes?: string } = {}) {
    const options = { ...network, ...more, labels: { track }, signals: false };
    const server = await serve('web', { track: () => track }, { ...options, methods: ['track'] });
    onTestFinished(() => server.abort());
    return server;
  }
  return { registrar, network, addServer };
}

interface Web {
  track(): string;
}

test('without a server that has the required labels, a call waits, and openSession fails', async () => {
  const { network, addServer } = await startPool();
  await addServer('stable');
  const options = { ...network, requireLabels: { track: 'canary' } };
  await using patient = connect<Web>('web', { ...options, timeoutMs: 600_000 });
  const waiting = patient.track();
  await using impatient = connect<Web>('web', { ...options, timeoutMs: 1_000 });
  await expect(impatient.track()).rejects.toMatchObject({ code: 'timeout' });
  await using user = new PoolUser(options);
  await expect(user.openSession('web')).rejects.toMatchObject({ code: 'no-element' });
  await addServer('canary');
  expect(await waiting).toBe('canary');
});

test('a client that asks for no labels uses canaries too', async () => {
  const { network, addServer } = await startPool();
  await addServer('stable');
  await addServer('canary');
  await using web = connect<Web>('web', network);
  const tracks = new Set<string>();
  await until(async () => expect(tracks.add(await web.track())).toEqual(new Set(['stable', 'canary'])));
});

test('serve gives a failing health check 5 seconds at startup, and longer with probes', async () => {
  const { addServer } = await startPool();
  let isHealthy = false;
  const healthy = () => isHealthy;
  const withProbes = addServer('stable', { healthy, probes: '127.0.0.1:0' });
  await expect(addServer('stable', { healthy })).rejects.toThrow(/5,?000 ms/);
  isHealthy = true;
  expect((await withProbes).status.state).toBe('serving');
});

test("a server logs 'drained without exit' if another listener keeps its process up", async () => {
  const { registrar } = await startPool();
  const program = `
    import { serve } from 'rserpool/rpc';
    const log = (level, event) => console.log(level, event);
    await serve('web', { ping() {} }, { methods: ['ping'], registrars: ['${registrar.asapAddress}'], log });
    process.on('SIGTERM', () => {});
    process.kill(process.pid, 'SIGTERM');`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], {
    cwd: import.meta.dirname,
  });
  expect(stdout).toContain('warn drained without exit');
});
