// Corrects 0.4.0: a message changed when its buffer was reused.
import { PoolElement, PoolUser, Registrar } from 'rserpool';

async function serve(session) {
  for await (const message of session) await session.send(message.data);
}

await Registrar.start();
await PoolElement.register({ pool: 'shop', serve, timeoutMs: 60_000 });
const session = await new PoolUser().openSession('shop', { timeoutMs: 60_000 });
const buffer = Buffer.from('first');
const reply = session.request(buffer);
buffer.write('later');
console.log((await reply).text());
process.exit();
