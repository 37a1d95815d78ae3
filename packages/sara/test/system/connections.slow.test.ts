import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, expect, onTestFinished, test } from 'vitest';

afterAll(endAll);

const host = '127.0.0.1';
const patience = { timeout: 20_000 };

function newPem(name: string, keyType = 'ed25519'): { readonly key: string; readonly certificate: string } {
  const request = `req -x509 -nodes -newkey ${keyType} -subj /CN=${name} -keyout -`;
  const pem = String(execFileSync('openssl', request.split(' '), { stdio: 'pipe' }));
  const [key = '', certificate = ''] = pem.split(/(?=-----BEGIN CERTIFICATE)/);
  return { key, certificate };
}

test.skipIf(lacks(missingProgram('openssl')))(
  'new connections get a renewed certificate, open ones stay, and a wrong key changes nothing',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'rserpool-sip-tls-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'sara.pem');
    const [first, second] = [newPem('first'), newPem('second', 'rsa:2048')];
    writeFileSync(file, first.key + first.certificate);
    const [sip = 0, port = 0] = await freePorts(2);
    const { asap } = await startRegistrar();
    const options = `--address ${host}:${sip} --sip-tls-port ${port} --registrar ${asap} --json`;
    const dispatcher = new CliProcess([
      'sara',
      'dispatcher',
      ...options.split(' '),
      '--sip-tls-certificate',
      file,
    ]);
    await dispatcher.event('active');
    const open = async (): Promise<TLSSocket> => {
      const socket = connectTls({
        host,
        port,
        ca: [first.certificate, second.certificate],
        checkServerIdentity: () => undefined,
      });
      onTestFinished(() => void socket.destroy());
      await once(socket, 'secureConnect');
      return socket;
    };
    const nameAt = (socket: TLSSocket): unknown => socket.getPeerCertificate().subject.CN;
    const old = await open();

    writeFileSync(file, first.key + second.certificate);
    await expect.poll(() => dispatcher.stderr, patience).toContain('the key is not that of the certificate');
    expect(nameAt(await open())).toBe('first');
    writeFileSync(file, second.key + second.certificate);
    await expect.poll(async () => nameAt(await open()), patience).toBe('second');
    old.write('\r\n\r\n');
    expect(String(await once(old, 'data'))).toBe('\r\n');

    // A broken record ends its connection, which could carry nothing more.
    const [plain, [socket, wire]] = [connect(port, host), duplexPair()];
    plain.pipe(wire).pipe(plain);
    const broken = connectTls({ socket, rejectUnauthorized: false }).on('error', () => undefined);
    broken.write('\r\n\r\n');
    await once(broken, 'data');
    plain.unpipe().resume().write('no record of TLS');
    await once(plain, 'end');
  },
);

test('an RTSP client that closes its sending half gets what the server sends after that', async () => {
  const [rtsp = 0, port = 0] = await freePorts(2);
  const answer = 'RTSP/1.0 200 OK\r\nCSeq: 1\r\nContent-Length: 0\r\n\r\n';
  const frame = '$\x00\x00\x02hi';
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => undefined);
    socket.on('data', () => socket.write(answer));
    socket.on('end', () => socket.end(frame));
  }).listen(port, host);
  onTestFinished(() => void server.close());
  const { asap } = await startRegistrar();
  const shared = ['--registrar', asap, '--json'];
  await new CliProcess(['register', 'Cameras', `tcp:${host}:${port}`, ...shared]).event('registered');
  const options = `--rtsp --address ${host}:${rtsp} --pool Cameras --admission calls`;
  await new CliProcess(['sara', 'dispatcher', ...options.split(' '), ...shared]).event('active');
  const play = (): Promise<string> =>
    text(connect(rtsp, host).end('PLAY rtsp://sara/camera RTSP/1.0\r\nCSeq: 1\r\n\r\n'));
  // The dispatcher refuses clients until it knows the pool.
  await expect.poll(play, patience).toBe(answer + frame);
});
