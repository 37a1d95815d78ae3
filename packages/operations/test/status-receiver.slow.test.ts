import { createSocket } from 'node:dgram';
import { type ComponentStatusReport, encodeComponentStatus } from '@rserpool/wire';
import { afterAll, expect, test } from 'vitest';
import { useSctp } from '../../../test/support/use-sctp.ts';
import { receiveStatus } from '../src/index.ts';
import { ExitCode } from '../../cli/src/exit-code.ts';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';

afterAll(endAll);

const report: ComponentStatusReport = {
  type: 'report',
  final: false,
  sender: { group: 2, object: 7n },
  timeUs: 1n,
  reportIntervalUs: 1,
  location: 'here',
  status: 'fine',
  workload: 0,
  associations: [],
};

test('invalid datagrams are logged, and do not stop later reports', async () => {
  const reports: ComponentStatusReport[] = [];
  const logged: string[] = [];
  let onReport = (): void => undefined;
  const received = new Promise<void>((resolve) => (onReport = resolve));
  const receiver = await receiveStatus(
    { host: '127.0.0.1', port: 0 },
    (_level, event) => logged.push(event),
    (message) => {
      reports.push(message);
      onReport();
    },
  );
  const socket = createSocket('udp4');
  const port = Number(receiver.address.split(':')[1]);
  const valid = encodeComponentStatus(report);
  const datagrams = [
    Buffer.alloc(0),
    Buffer.from('garbage'),
    valid.subarray(0, 100),
    Buffer.alloc(60_000),
    valid,
  ];
  for (const datagram of datagrams) socket.send(datagram, port, '127.0.0.1');
  await received;
  socket.close();
  receiver.close();
  expect(reports).toEqual([report]);
  expect(logged).toEqual(Array.from({ length: 4 }, () => 'undecodable report'));
});

test('the status monitor sees registrar and element come and go, and who is connected to whom', async () => {
  useSctp();
  const monitor = new CliProcess(['status', '--listen', '127.0.0.1:0', '--json']);
  const { address } = JSON.parse(await monitor.line('"listening"', 'stderr')) as { address: string };
  const report = ['--status-server', address, '--status-interval', '100ms'];
  const { process: registrar, asap, enrp } = await startRegistrar('--id', '0xabc', ...report);
  const element = new CliProcess(['serve', 'ping-pong', '--id', '0x11', '--registrar', asap, ...report]);
  expect(await monitor.line('1[1] PEs in 1 Pools')).toContain('"component":"registrar 00000abc"');
  expect(await monitor.line('"component":"element 00000011"')).toContain('"status":"ping-pong: 0 sessions"');

  // As RSPLIB's registrars name their peers, and its elements and users whom they use.
  const lineTo = (group: number, id: number, payloadProtocolId: number): RegExp =>
    new RegExp(
      `"associations":\\[{"receiver":{"group":${group},"object":"${id}"},"durationUs":"\\d+","flags":0,` +
        `"protocolId":132,"payloadProtocolId":${payloadProtocolId}}\\]`,
    );
  await startRegistrar('--id', '0xdef', '--peer', enrp);
  expect(await monitor.line(', 1 Peers"')).toMatch(lineTo(1, 0xdef, 12));
  const ping = new CliProcess(['ping', '--registrar', asap, ...report]);
  expect(await monitor.line('"status":"1 session"')).toMatch(lineTo(2, 0x11, 33));
  expect(await monitor.line('"object":"2748"},"durationUs"')).toMatch(lineTo(1, 0xabc, 11));
  ping.kill('SIGINT');
  await ping.end();

  element.kill('SIGTERM');
  expect(await monitor.line('"final":true,"sender":{"group":2')).toContain('"component":"element 00000011"');
  registrar.kill('SIGTERM');
  await registrar.end();
  monitor.kill('SIGTERM');
  expect((await monitor.end()).code).toBe(ExitCode.ok);
}, 60_000);
