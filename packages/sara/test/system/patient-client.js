// One SIP call or TCP connection that outlasts any silence. It prints 'echo' for each packet that comes back, and 'ended' if it is hung up.
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';

const [protocol, own, dispatcher] = process.argv.slice(2);
const intervalMs = 100;

function stayConnected() {
  const socket = connect(7000, dispatcher);
  socket.on('error', () => undefined);
  socket.once('close', stayConnected); // until the dispatcher knows a server
  socket.on('connect', () => {
    socket.off('close', stayConnected).on('close', () => console.log('ended'));
    socket.on('data', () => console.log('echo'));
    setInterval(() => socket.write('x'), intervalMs);
  });
}

function stayInCall() {
  const [sip, rtp] = [5070, 4000].map((port) => createSocket('udp4').bind(port, own));
  const offer = `v=0\r\no=- 1 1 IN IP4 ${own}\r\ns=-\r\nc=IN IP4 ${own}\r\nt=0 0\r\nm=audio 4000 RTP/AVP 0\r\n`;
  let attempt = 0;
  let mediaPort;
  const send = (method, to, body = '') => {
    const head = [
      `${method} sip:echo@${dispatcher} SIP/2.0`,
      `Via: SIP/2.0/UDP ${own}:5070;branch=z9hG4bK${method}${attempt}`,
      'From: <sip:ann@example.org>;tag=ann',
      to,
      `Call-ID: call-${attempt}`,
      `CSeq: 1 ${method}`,
      `Contact: <sip:ann@${own}:5070>`,
      'Content-Type: application/sdp',
    ];
    sip.send([...head, '', body].join('\r\n'), 5060, dispatcher);
  };
  sip.on('message', (data) => {
    const text = String(data);
    if (!text.includes(`call-${attempt}\r`)) return;
    if (text.startsWith('BYE')) console.log('ended');
    else if (text.startsWith('SIP/2.0 503')) attempt++;
    else if (text.startsWith('SIP/2.0 200')) {
      mediaPort = Number(/m=audio (\d+)/.exec(text)[1]);
      send('ACK', /^To:.*/m.exec(text)[0]);
    }
  });
  rtp.on('message', () => console.log('echo'));
  setInterval(() => {
    if (mediaPort === undefined) send('INVITE', 'To: <sip:echo@example.org>', offer);
    else rtp.send(Buffer.alloc(172, 0x80), mediaPort, dispatcher);
  }, intervalMs);
}

if (protocol === 'tcp') stayConnected();
else stayInCall();
