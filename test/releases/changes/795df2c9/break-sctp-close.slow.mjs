// `close()` gives up on a peer that pauses for 40 s. The remedy is `closeTimeoutMs`.
import { setTimeout as sleep } from 'node:timers/promises';
import { SctpSocket } from '@rserpool/sctp';

// Only versions with this option accept it.
const remedy = Symbol.asyncDispose in SctpSocket.prototype ? { closeTimeoutMs: 120_000 } : {};
const server = await SctpSocket.bind({ port: 3868, addresses: ['127.0.0.1'] });
const accepted = server[Symbol.asyncIterator]();

/** Sends until the peer's window is full and `send` waits. */
async function fill(options) {
  const client = await SctpSocket.connect({ host: '127.0.0.1', port: 3868 }, options);
  const { value: peer } = await accepted.next();
  let sent = 0;
  let isAccepted = true;
  while (isAccepted) {
    sent++;
    isAccepted = await Promise.race([
      client.send(new Uint8Array(16_384)).then(
        () => true,
        () => false,
      ),
      sleep(2_000, false),
    ]);
  }
  return { client, peer, sent };
}

async function closeDuringPause({ client, peer, sent }) {
  Promise.resolve(client.close()).catch(() => {});
  await sleep(40_000);
  let received = 0;
  try {
    for await (const _ of peer) received++;
  } catch {
    // The count shows the loss.
  }
  return received >= sent - 1 ? 'delivered' : 'messages lost';
}

const [unchanged, remedied] = await Promise.all([await fill({}), await fill(remedy)].map(closeDuringPause));
console.log({ unchanged, remedied });
process.exit();
