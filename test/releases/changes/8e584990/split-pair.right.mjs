// Cuts the link of two SARA dispatchers on one host, then kills the active one: the standby must continue its call.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const command = process.argv[2];
const children = [];
process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
process.on('SIGTERM', () => process.exit(1));
setTimeout(() => process.exit(1), 60_000).unref(); // only reached by a failure

function start(...args) {
  const child = spawn(process.execPath, [command, ...args], { stdio: ['pipe', 'pipe', 'ignore'] });
  child.output = '';
  child.stdout.setEncoding('utf8').on('data', (text) => (child.output += text));
  children.push(child);
  return child;
}
async function printed(child, pattern) {
  while (!pattern.test(child.output)) await sleep(20);
  return child.output.match(pattern);
}
async function udp() {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return socket;
}
const [, asap] = await printed(
  start('registrar', '--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0'),
  /clients use (\S+); other registrars (\S+)\n/,
);

async function tcp(onConnection) {
  const server = createServer(onConnection).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}
const at = (socket) => `127.0.0.1:${socket.address().port}`;
const sip = (...lines) => [...lines, 'Content-Length: 0', '', ''].join('\r\n');
const headers = (message, names) => message.split('\r\n').filter((line) => names.test(line));

// A SIP server that accepts everything.
const server = await udp();
server.on('message', (data, from) => {
  if (!/^(OPTIONS|INVITE|INFO|BYE) /.test(data)) return;
  const copied = headers(`${data}`, /^(Via|From|To|Call-ID|CSeq|Record-Route):/);
  const tagged = copied.map((line) => (/^To:(?!.*tag=)/.test(line) ? `${line};tag=bob` : line));
  server.send(sip('SIP/2.0 200 OK', ...tagged, `Contact: <sip:bob@${at(server)}>`), from.port, from.address);
});
start('register', 'SipServers', `udp:${at(server)}`, '--registrar', asap);

// The dispatchers reach each other through relays, which drop everything after the cut.
let isCut = false;
const relayTo = (port) =>
  tcp((near) => {
    const far = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on('data', (data) => isCut || to.write(data));
      from.on('error', () => {}).on('close', () => isCut || to.destroy());
    }
  });
const phone = await udp();
const reserved = [await tcp(), await tcp(), await tcp()];
const [sipPort, portA, portB] = reserved.map((socket) => socket.address().port);
const [toA, toB] = [await relayTo(portA), await relayTo(portB)];
reserved.forEach((socket) => socket.close());
const dispatcher = (id, port, partner) =>
  start(
    'sara',
    'dispatcher',
    '--address',
    `127.0.0.1:${sipPort}`,
    '--media-bypass',
    '--registrar',
    asap,
    '--id',
    id,
    '--listen',
    `127.0.0.1:${port}`,
    '--partner',
    at(partner),
  );

// The phone repeats each request until it has a final response.
const responses = [];
phone.on('message', (data) => responses.push(`${data}`));
let target = `sip:bob@127.0.0.1:${sipPort}`;
let dialog = [`To: <${target}>`];
async function request(method, number) {
  const cseq = `CSeq: ${number} ${method}`;
  for (;;) {
    phone.send(
      sip(
        `${method} ${target} SIP/2.0`,
        `Via: SIP/2.0/UDP ${at(phone)};branch=z9hG4bK${method}${number}`,
        'Max-Forwards: 70',
        'From: <sip:ann@127.0.0.1>;tag=ann',
        'Call-ID: one',
        cseq,
        ...dialog,
        `Contact: <sip:ann@${at(phone)}>`,
      ),
      sipPort,
      '127.0.0.1',
    );
    await sleep(100);
    const response = responses.find((text) => /^SIP\/2.0 [2-6]/.test(text) && text.includes(cseq));
    if (response || method === 'ACK') return response;
  }
}
const status = (response) => response.split('\r\n')[0];

const active = dispatcher('1', portA, toB);
await printed(active, /takes calls/);
let number = 0;
let answer;
do answer = await request('INVITE', ++number);
while (status(answer).includes('503')); // until the dispatcher knows the server
console.log('call:', status(answer));
target = answer.match(/Contact: <(.*?)>/)[1];
dialog = [
  ...headers(answer, /^To:/),
  ...headers(answer, /^Record-Route:/)
    .reverse()
    .map((line) => line.replace('Record-', '')),
];
await request('ACK', number);

const standby = dispatcher('2', portB, toA);
await printed(standby, /the standby has all calls/);
await printed(active, /the standby has all calls/);
isCut = true;
await printed(active, /no standby is ready\n$/);
console.log('during the split:', status(await request('INFO', ++number)));

active.kill('SIGKILL');
console.log('after the kill:', (await printed(standby, /takes calls.*; (\d+) calls? go/))[1], 'call goes on');
console.log('hang up:', status(await request('BYE', ++number)));
process.exit(0);
