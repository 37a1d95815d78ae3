// A phone in a web page, which answers by itself. The query names its user and the URL of its WebSocket.
import { UA, WebSocketInterface } from 'jssip';

const { location, Audio, URLSearchParams } = globalThis;
const query = new URLSearchParams(location.search);
const socket = new WebSocketInterface(query.get('url'));
const agent = new UA({ sockets: [socket], uri: `sip:${query.get('user')}@sara.example`, password: 'secret' });
const media = {
  mediaConstraints: { audio: { echoCancellation: false, noiseSuppression: false }, video: false },
};
const speaker = Object.assign(new Audio(), { autoplay: true });
const phone = (globalThis.phone = {
  events: [],
  call: (user) => void agent.call(user, media),
  async heardEnergy() {
    const reports = [...(await phone.session.connection.getStats()).values()];
    return reports.find(({ type }) => type === 'inbound-rtp')?.totalAudioEnergy ?? 0;
  },
});

let lastRegister = '';
const send = socket.send.bind(socket);
socket.send = (text) => {
  if (text.startsWith('REGISTER')) lastRegister = text;
  return send(text);
};
agent.on('registered', () =>
  phone.events.push(/^Authorization: Digest/m.test(lastRegister) ? 'registered with digest' : 'registered'),
);
agent.on('registrationFailed', ({ cause }) => phone.events.push(`not registered: ${cause}`));
agent.on('newRTCSession', ({ session, originator }) => {
  phone.session = session;
  for (const event of ['confirmed', 'hold']) session.on(event, () => phone.events.push(event));
  session.on('ended', (end) => phone.events.push(`ended by ${end.originator}`));
  session.on('failed', ({ message, cause }) =>
    phone.events.push(`failed: ${message?.reason_phrase ?? cause}`),
  );
  if (originator === 'remote') session.answer(media);
  session.connection.addEventListener('track', ({ streams }) => (speaker.srcObject = streams[0]));
});
agent.start();
