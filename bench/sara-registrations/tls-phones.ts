// Phones that register over TLS as soon as their connection ends. Their first one is plain TCP, which halves the run, and is the same to a
// successor. It answers each message with a report.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { duplexPair } from 'node:stream';
import type { Duplex } from 'node:stream';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { host, requestText } from './sip-client.ts';

export interface PhonesReport {
  /** On connections that are open. */
  readonly registered: number;
  /** Since the start. */
  readonly registrations: number;
}

/** As if the dispatcher were a round trip away. */
const helloDelayMs = 50;
const connectAgainMs = 200;
const [tcpPort = 0, tlsPort = 0, count = 0, ca = ''] = process.argv.slice(2);
// With X25519, a handshake takes Node 20 twice as long, and so does the run.
const secureContext = createSecureContext({ ca, ecdhCurve: 'prime256v1' });
const registered = new Set<number>();
let [requests, registrations] = [0, 0];

function register(phone: number, stream: Duplex, transport: string): void {
  stream.on('error', () => undefined).write(requestText('REGISTER', `tls${phone}`, ++requests, transport));
  stream.once('data', (response) => {
    if (!String(response).startsWith('SIP/2.0 200')) throw new Error(String(response));
    registered.add(phone);
    registrations++;
  });
}

/** The bytes of a TLS connection that registers. Its hello is computed in advance, since one process could not make all at once. */
function prepare(phone: number): Duplex {
  const [socket, wire] = duplexPair();
  register(phone, connectTls({ socket, secureContext, servername: 'sara.example' }), 'TLS');
  return wire;
}

/** @param nextWire gives the bytes of the connection that follows this one */
function open(phone: number, port: number, nextWire: () => Duplex): Socket {
  // Not from the server's address, whose connections the dispatcher prefers.
  return connect({ host, port, localAddress: `127.0.1.${1 + (phone % 250)}`, noDelay: true })
    .on('error', () => undefined)
    .on('close', () =>
      setTimeout(reconnect, registered.delete(phone) ? 0 : connectAgainMs, phone, nextWire()),
    );
}

function reconnect(phone: number, wire: Duplex): void {
  const socket = open(phone, Number(tlsPort), () => (wire.readableDidRead ? prepare(phone) : wire));
  socket.on('connect', () =>
    setTimeout(() => socket.destroyed || socket.pipe(wire).pipe(socket), helloDelayMs),
  );
}

let started = 0;
function startNext(): void {
  const phone = started++;
  if (phone >= Number(count)) return;
  const wire = prepare(phone);
  register(phone, open(phone, Number(tcpPort), () => wire).once('data', startNext), 'TCP');
}

for (let some = 0; some < 100; some++) startNext();
process.on('message', () =>
  process.send?.({ registered: registered.size, registrations } satisfies PhonesReport),
);
process.on('disconnect', () => process.exit());
process.send?.('ready');
