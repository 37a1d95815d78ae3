// A deliberate TypeError after a step blocks the session. The other methods are the remedies.
import { CallError } from 'rserpool';
import { testPool } from 'rserpool/testing';

class Links {
  links = [];

  async afterStep(text, call) {
    await call.step('id', () => 1);
    return this.links.push(new URL(text).href);
  }

  async beforeStep(text, call) {
    const { href } = new URL(text);
    await call.step('id', () => 1);
    return this.links.push(href);
  }

  async asCallError(text, call) {
    await call.step('id', () => 1);
    if (!URL.canParse(text)) throw new CallError('bad-url', 'not a URL');
    return this.links.push(text);
  }
}

const methods = ['afterStep', 'beforeStep', 'asCallError'];
const client = { timeoutMs: 60_000, silenceTimeoutMs: 60_000 };
const pool = await testPool(Links, { strict: true, methods, log() {}, client });
for (const method of methods) {
  const links = pool.session();
  await links[method]('example.com').catch(() => {});
  console.log(method, await links[method]('https://example.com').catch(({ code }) => code));
}
await pool.close();
