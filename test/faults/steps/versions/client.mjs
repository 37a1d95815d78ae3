// client.mjs: makes one call for each line of its input. A call with a `key` has no session.
import { createInterface } from 'node:readline';
import { connect } from 'rserpool/rpc';

// The test counts every attempt, so a slow server must cause no failover. TCP reports a killed one at once.
const options = { transport: 'tcp', timeoutMs: 300_000, silenceTimeoutMs: 300_000 };

async function checkOut({ event, registrar, input, key, from }) {
  const client = connect(key ? 'tills' : 'carts', { ...options, registrars: [registrar] });
  const session = key ? undefined : client.session({ from });
  const outcome = await (session ?? client).checkOut(input, { key }).then(
    (result) => ({ result }),
    ({ code, message }) => ({ code, message }),
  );
  console.log(JSON.stringify({ event, ...outcome, token: await session?.save() }));
  await client.close();
}

for await (const line of createInterface({ input: process.stdin })) void checkOut(JSON.parse(line));
