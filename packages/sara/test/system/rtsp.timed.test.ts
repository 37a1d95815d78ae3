import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';

afterAll(endAll);

// Debian's Python knows GStreamer, others don't.
const python = '/usr/bin/python3';
const server = fileURLToPath(new URL('rtsp-server.py', import.meta.url));
const check = "import gi; gi.require_version('GstRtspServer', '1.0')";
const noServer =
  spawnSync(python, ['-c', check]).status === 0 ? undefined : "needs GStreamer's RTSP server for Python";
const canRun = !lacks(missingProgram('ffmpeg'), noServer);

type Output = ChildProcessByStdio<null, Readable, null>;

function start(command: string, options: readonly string[]): Output {
  const child = spawn(command, options, { stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

/** ffmpeg, which watches a stream until it ends. */
class Viewer {
  frames = 0;
  hasEnded = false;

  constructor(url: string, transport: 'udp' | 'tcp') {
    const options = [
      '-nostdin',
      '-rtsp_transport',
      transport,
      '-i',
      url,
      '-f',
      'null',
      '-progress',
      'pipe:1',
      '-',
    ];
    const child = start('ffmpeg', options);
    child.stdout.on('data', (text: Buffer) => {
      for (const [, frames] of text.toString().matchAll(/^frame=(\d+)/gm)) this.frames = Number(frames);
    });
    child.on('close', () => (this.hasEnded = true));
  }
}

test.skipIf(!canRun)('several viewers watch two real servers, one of which dies', async () => {
  const host = '127.0.0.1';
  const [port = 0, ...serverPorts] = await freePorts(3);
  const { asap } = await startRegistrar();
  const servers: Output[] = [];
  const policy = ['--policy', 'least-used-degradation:0.1'];
  for (const serverPort of serverPorts) {
    const child = start(python, [server, host, String(serverPort)]);
    servers.push(child);
    await once(child.stdout, 'data');
    const register = [
      'register',
      'Cameras',
      `tcp:${host}:${serverPort}`,
      ...policy,
      '--registrar',
      asap,
      '--json',
    ];
    await new CliProcess(register).event('registered');
  }
  const options = [
    '--rtsp',
    '--address',
    `${host}:${port}`,
    '--pool',
    'Cameras',
    '--registrar',
    asap,
    '--json',
  ];
  const dispatcher = new CliProcess(['sara', 'dispatcher', ...options]);
  await dispatcher.event('active');

  const url = `rtsp://${host}:${port}/camera`;
  const watch = async (transport: 'udp' | 'tcp'): Promise<Viewer> => {
    const viewer = new Viewer(url, transport);
    await expect.poll(() => viewer.frames, { timeout: 30_000 }).toBeGreaterThan(15);
    return viewer;
  };
  // In turn: GStreamer's shared pipeline may freeze one of two viewers that start together.
  const viewers = [await watch('udp'), await watch('udp'), await watch('tcp'), await watch('tcp')];
  servers[0]?.kill('SIGKILL');
  await expect.poll(() => viewers.filter(({ hasEnded }) => hasEnded).length, { timeout: 5_000 }).toBe(2);
  const others = viewers.filter(({ hasEnded }) => !hasEnded);
  const seen = others.map(({ frames }) => frames);
  for (const transport of ['udp', 'tcp'] as const) await watch(transport); // at the other server
  for (const [index, { frames }] of others.entries()) expect(frames).toBeGreaterThan((seen[index] ?? 0) + 15);
});
