// Without `strict`, a method that only tests `call.step` gets undefined. The remedy is `strict`.
import { connect, Registrar, serve } from 'rserpool';

const methods = { hasSteps: (_, call) => (call.step ? 'yes' : 'no') };
await Registrar.start();
for (const [pool, options] of Object.entries({ lax: {}, strict: { strict: true, methods: ['hasSteps'] } })) {
  await serve(pool, methods, { timeoutMs: 60_000, ...options });
  console.log(pool, await connect(pool, { timeoutMs: 60_000, silenceTimeoutMs: 60_000 }).hasSteps());
}
process.exit();
