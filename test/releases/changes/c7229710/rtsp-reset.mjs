// Corrects 0.7.0: an RTSP dispatcher of a pair that ended closed its connections normally, which GStreamer took for a pause, and froze.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const pair = '--id 1 --listen 127.0.0.1:7001 --partner 127.0.0.1:7002';
const command = `sara dispatcher --rtsp --address 127.0.0.1:8554 --json ${pair}`.split(' ');
const dispatcher = spawn(process.execPath, [process.argv[2], ...command], {
  stdio: ['ignore', 'pipe', 'ignore'],
});
await once(
  spawn(process.execPath, [process.argv[2], 'registrar'], { stdio: ['ignore', 'pipe', 'ignore'] }).stdout,
  'data',
);
for await (const line of createInterface(dispatcher.stdout)) if (line.includes('"active"')) break;
dispatcher.stdout.resume();

const viewer = connect(8554, '127.0.0.1');
viewer.write('OPTIONS * RTSP/1.0\r\nCSeq: 1\r\n\r\n');
await once(viewer, 'data');
dispatcher.kill('SIGTERM');
console.log(
  await once(viewer, 'end').then(
    () => 'closed',
    ({ code }) => code,
  ),
);
process.exit();
