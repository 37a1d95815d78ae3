// Corrects 0.6.0: the list of calls passed a caller's escape sequences on to the terminal.
import { createSocket } from 'node:dgram';
import { text } from 'node:stream/consumers';
import { start, untilState } from './shared/command.mjs';

start('registrar');
start('sara answer --address 127.0.0.1:5070');
start('sara dispatcher --admission calls --http 127.0.0.1 --suspect-after 30s --retry-after 30s');
await untilState(8060, ({ servers }) => servers.length > 0);
const invite = [
  'INVITE sip:echo@127.0.0.1 SIP/2.0',
  'Via: SIP/2.0/UDP 127.0.0.1:5099;branch=z9hG4bK1',
  'From: <sip:ann@example.org>;tag=a',
  'To: <sip:echo@example.org>',
  'Call-ID: odd\x1b[2J',
  'CSeq: 1 INVITE',
  'Contact: <sip:ann@127.0.0.1:5099>',
];
const phone = createSocket('udp4').bind(5099, '127.0.0.1');
setInterval(() => phone.send(`${invite.join('\r\n')}\r\n\r\n`, 5060, '127.0.0.1'), 500);
let table = '';
while (!table.includes('odd')) table = await text(start('sara status --calls').stdout);
console.log(table.includes('\x1b') ? 'passed on' : 'escaped');
process.exit();
