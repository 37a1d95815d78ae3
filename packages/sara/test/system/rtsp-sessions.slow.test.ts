// Sessions over UDP that lose their connection, at GStreamer's server.
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { missingPlayers, missingRtspServer, Player, playerKinds, startRtspServer } from './rtsp-players.ts';
import { address, Site, stateOf } from './site.ts';

const released = await builtRelease(lastRelease);
const isSkipped = lacks(whyNoNetworks(), missingRtspServer(), missingPlayers());
/** Like live555, it plays on whatever becomes of its connection. It prints a dot for each packet. */
const viewer = `const rtp = require('dgram').createSocket('udp4').on('message', () => process.stdout.write('.')).bind(6000);
  const s = require('net').connect(554, '${address}').on('error', () => {});
  s.write('SETUP rtsp://${address}/camera/stream=0 RTSP/1.0\\r\\nCSeq: 1\\r\\nTransport: RTP/AVP;unicast;client_port=6000-6001\\r\\n\\r\\n');
  s.once('data', (answer) => s.write('PLAY rtsp://${address}/camera RTSP/1.0\\r\\nCSeq: 2\\r\\n' + /Session: [^;\\r]+/.exec(answer) + '\\r\\n\\r\\n'));`;

test.skipIf(isSkipped)(
  'a stream goes on at a partner of 1.0.0, and back',
  async () => {
    const site = await Site.start();
    await startRtspServer(site, 'keeps', '');
    const options = `--rtsp --address ${address} --interface eth0`;
    const [current, old] = await site.startPair(options, [undefined, released.command]);
    let packets = 0;
    site.client
      .start(process.execPath, '-e', viewer)
      .stdout?.on('data', ({ length }: Buffer) => (packets += length));
    const flows = async (): Promise<void> => {
      const before = packets;
      await until(() => packets > before + 20);
    };
    await flows();
    current.kill('SIGKILL');
    expect(await old.event('active')).toMatchObject({ calls: 1 });
    await flows();

    const restarted = site.startPartner(0, options);
    await restarted.event('standby-ready');
    old.kill('SIGTERM');
    expect(await restarted.event('active')).toMatchObject({ calls: 1 });
    await flows();
  },
  180_000,
);

test.skipIf(isSkipped)(
  "the sessions of a killed viewer and publisher end with the server's, and not by their timeout",
  async () => {
    const site = await Site.start();
    const [machine] = site.machines;
    const serverLines = await startRtspServer(site, 'ends', '');
    await site.startDispatcher(machine, `--rtsp --address ${address} --interface eth0`).event('active');
    await until(() => expect(stateOf(machine).servers).toMatchObject([{ state: 'works' }]));
    const players = playerKinds
      .filter(({ name }) => /^ffmpeg.*UDP$/.test(name))
      .map((kind) => new Player(kind, site, serverLines));
    await until(() => players.every(({ dataAtMs }) => dataAtMs > 0));
    expect(stateOf(machine).streams).toBe(2);
    for (const player of players) player.kill();
    await expect
      .poll(() => stateOf(machine).ended, { timeout: 50_000, interval: 1_000 })
      .toEqual({ closed: 2 });
  },
  180_000,
);
