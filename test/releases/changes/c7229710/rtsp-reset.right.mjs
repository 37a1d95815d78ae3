// Shows that ordinary RTSP sessions through one dispatcher end as they did in 0.7.0: after TEARDOWN, the client's close or
// the server's close, the client sees a normal close and no reset, and each connection has one record. An open connection
// counts once for status and admission, a closed one not at all, and an idle dispatcher exits with code 0 at SIGTERM.
import { spawn } from 'node:child_process';
import dgram from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const children = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
function start(line) {
  const child = spawn(process.execPath, [process.argv[2], ...line.split(' ')], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  child.stdout.resume();
  children.push(child);
  return child;
}
setTimeout(() => {
  console.log('timed out');
  process.exit(1);
}, 90_000);
const get = async (path) => (await fetch(`http://127.0.0.1:8060${path}`)).json();
async function until(check) {
  while (!(await check().catch(() => false))) await sleep(50);
}
const header = (message, name) => new RegExp(`^${name}: *(.*)\r`, 'im').exec(message)?.[1];
function onMessages(socket, onMessage) {
  let text = '';
  socket.on('data', (data) => {
    text += data.toString('latin1');
    for (let end; (end = text.indexOf('\r\n\r\n')) >= 0; text = text.slice(end + 4))
      onMessage(text.slice(0, end + 4));
  });
}
async function udp(port) {
  const socket = dgram.createSocket('udp4').bind(port, '127.0.0.1');
  await once(socket, 'listening');
  return socket;
}

// The server.
const serverRtp = await udp(6000);
const sessions = new Map();
net
  .createServer((socket) => {
    socket.on('error', () => {});
    onMessages(socket, (request) => {
      let id = header(request, 'Session');
      let extra = '';
      if (request.startsWith('SETUP')) {
        id = `session${sessions.size + 1}`;
        const transport = header(request, 'Transport');
        const port = Number(/client_port=(\d+)/.exec(transport)?.[1]);
        sessions.set(id, { socket, port });
        extra = `Transport: ${transport}${port ? ';server_port=6000-6001' : ''}\r\n`;
      }
      socket.write(
        `RTSP/1.0 200 OK\r\nCSeq: ${header(request, 'CSeq')}\r\n${id ? `Session: ${id}\r\n` : ''}${extra}\r\n`,
      );
    });
  })
  .listen(8554, '127.0.0.1');

await once(start('registrar --asap 127.0.0.1 --enrp 127.0.0.1').stdout, 'data');
start('sara node --pool Cameras --service tcp:127.0.0.1:8554');
const dispatcher = start(
  'sara dispatcher --rtsp --address 127.0.0.1:5540 --pool Cameras --http 127.0.0.1:8060 --admission calls --calls-per-server 1',
);
await until(async () => (await get('/state')).servers[0].health === 'up');

function connect(path) {
  const socket = net.connect(5540, '127.0.0.1');
  let cseq = 0;
  let answer;
  onMessages(socket, (message) => answer(message));
  const client = {
    socket,
    ended: new Promise((resolve) =>
      socket.on('end', () => resolve('normal close')).on('error', (error) => resolve(error.code)),
    ),
    async request(method, extra = '') {
      const session = client.id ? `Session: ${client.id}\r\n` : '';
      socket.write(
        `${method} rtsp://127.0.0.1:5540${path} RTSP/1.0\r\nCSeq: ${++cseq}\r\n${session}${extra}\r\n`,
      );
      const response = await new Promise((resolve) => (answer = resolve));
      client.id ??= header(response, 'Session');
      return `${method} ${response.split(' ')[1]}`;
    },
  };
  return client;
}
async function status() {
  const { servers, streams } = await get('/state');
  return `calls ${(await get('/calls')).length}, talking ${servers[0].talking}, streams ${streams}`;
}

const clientRtp = await udp(7000);
const transports = {
  udp: 'RTP/AVP;unicast;client_port=7000-7001',
  tcp: 'RTP/AVP/TCP;unicast;interleaved=0-1',
};
let count = 0;
for (const [kind, transport] of Object.entries(transports)) {
  for (const ending of ['teardown', 'client-closes', 'server-closes']) {
    console.log(`${kind}, ${ending}`);
    const client = connect(`/${kind}-${ending}`);
    console.log(
      ' ',
      await client.request('SETUP', `Transport: ${transport}\r\n`),
      await client.request('PLAY'),
    );
    const session = sessions.get(client.id);
    if (kind === 'udp') {
      const packet = Buffer.alloc(172);
      packet[0] = 0x80;
      serverRtp.send(packet, session.port, '127.0.0.1');
      console.log('  RTP bytes', (await once(clientRtp, 'message'))[0].length);
    }
    console.log('  playing:', await status());
    if (ending === 'teardown') console.log(' ', await client.request('TEARDOWN'));
    (ending === 'server-closes' ? session.socket : client.socket).end();
    console.log('  the client sees:', await client.ended);
    count++;
    await until(async () => (await get('/records')).length >= count);
    console.log('  afterwards:', await status());
  }
}
const records = (await get('/records')).map(({ to, direction, server, reason, packets }) =>
  JSON.stringify({ to, direction, server, reason, packets }),
);
console.log(records.sort().join('\n'));

const last = connect('/last');
console.log('the only place:', await last.request('SETUP', `Transport: ${transports.tcp}\r\n`));
const refused = connect('/refused');
console.log('one too many:', await refused.request('OPTIONS'));
refused.socket.end();
last.socket.end();
console.log('they see:', await last.ended, 'and', await refused.ended);
await until(async () => (await get('/state')).servers[0].talking === 0);

dispatcher.kill('SIGTERM');
console.log('exit code', (await once(dispatcher, 'exit'))[0]);
process.exit();
