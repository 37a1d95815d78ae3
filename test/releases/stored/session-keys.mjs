// node session-keys.mjs          prints tokens, browser storage entries and named sessions with remembered keys and unfinished calls
// node session-keys.mjs FILE     continues those under `stored` in the file, and prints the results, and the steps that have run
// The records depend on these names and inputs, so they never change.
import { readFileSync } from 'node:fs';
import { CallError, connect, Registrar, serve, silent, unfinished } from 'rserpool/rpc';
import * as browser from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

const file = process.argv[2];
const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
const lasting = { keyTtlMs: Infinity }; // a record gets old
/** The idempotency keys of the steps that have run, by their names. */
let steps = {};
/** While the records are made, the step 'ship' calls this instead of ending. */
let interrupt;

function run(call, name, result) {
  return call.step(
    name,
    (step) => {
      steps[name] = step.key;
      return name === 'ship' && interrupt ? interrupt() : result;
    },
    lasting,
  );
}

class Wallet {
  cents = 0;

  view() {
    return this.cents;
  }

  async topUp(cents, call) {
    await run(call, 'charge');
    if (cents < 0) throw new CallError('declined', 'no money');
    return (this.cents += cents);
  }

  async *order(cents, call) {
    yield await run(call, 'quote', stored ? 'second quote' : 'first quote');
    yield await run(call, 'ship', 'shipped');
    this.cents -= cents;
  }
}

const timeoutMs = 100_000;
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs };
const options = { key: '5e'.repeat(32), methods: ['view', 'topUp', 'order'], log: silent };
await serve('wallets', Wallet, { ...network, ...options });

const entries = { ...stored?.entries };
const store = {
  get: async (name) => entries[name],
  async set(name, entry, expectedTag) {
    const isWritten = (entries[name]?.tag ?? '') === expectedTag;
    if (isWritten) entries[name] = entry;
    return isWritten;
  },
};
const storage = { ...stored?.storage };
const pageStorage = {
  getItem: (name) => storage[name] ?? null,
  setItem: (name, text) => void (storage[name] = text),
  removeItem: (name) => void delete storage[name],
};
function pageAt(more) {
  const route = handler(Wallet, { ...options, pool: 'wallets', ...more });
  return browser.connect('http://localhost/wallets', {
    timeoutMs,
    fetch: (url, init) => route(new Request(url, init)),
  });
}

const [client, namedClient] = [connect('wallets', network), connect('wallets', { ...network, store })];
const [page, namedPage] = [pageAt(), pageAt({ store, owner: () => 'ann' })];
/** Only a named session remembers more than 32 keys. */
const holders = {
  token: { keyCount: 3, open: (name) => client.session({ from: stored?.tokens[name] }) },
  page: {
    keyCount: 3,
    unfinished: browser.unfinished,
    open: (name) => page.session({ storage: pageStorage, name }),
  },
  named: { keyCount: 40, unfinished, open: (id) => namedClient.session({ id }) },
  'named page': { keyCount: 40, unfinished: browser.unfinished, open: (id) => namedPage.session({ id }) },
};

const outcomeOf = (answer) => answer.catch(({ code }) => code);

/** Makes the call from a step, whose repeat gets the remembered answer. */
async function topUpInStep(wallet, { kind }) {
  const pool = `shop-${kind}`;
  const shop = {
    refund: (_, call) => call.step('refund', (parent) => wallet.topUp(1_000, { parent }), lasting),
  };
  await serve(pool, shop, { ...network, ...options, methods: ['refund'] });
  return connect(pool, network).refund(undefined, { key: 'refund' });
}

const situations = {
  keys: {
    async make(wallet, { keyCount }) {
      for (let index = 0; index < keyCount; index++) await wallet.topUp(1, { key: `event ${index}` });
      await outcomeOf(wallet.topUp(-1, { key: 'declined' }));
    },
    read: async (wallet, { keyCount }) => [
      await outcomeOf(wallet.topUp(1, { key: 'event 0' })),
      await outcomeOf(wallet.topUp(2, { key: `event ${keyCount - 1}` })),
      await outcomeOf(wallet.topUp(-1, { key: 'declined' })),
    ],
  },
  'next key': {
    make: (wallet) => wallet.topUp(5),
    // Without a `key`, a call of a named session gets a random one.
    read: (wallet, { kind }) => wallet.topUp(2, kind.startsWith('named') ? { key: 'next' } : {}),
  },
  answer: {
    isOnlyForNode: true,
    make: (wallet, holder) => topUpInStep(wallet, holder).then(() => wallet.topUp(1)),
    read: topUpInStep,
  },
  failed: {
    async make(wallet) {
      interrupt = () => Promise.reject(new Error('the warehouse is down'));
      await outcomeOf(Array.fromAsync(wallet.order(7)));
    },
    read: resume,
  },
  stopped: {
    async make(wallet, { unfinished: unfinishedOf }) {
      const stop = new AbortController();
      interrupt = () => new Promise(() => stop.abort());
      await outcomeOf(Array.fromAsync(wallet.order(7, { signal: stop.signal })));
      await unfinishedOf?.(wallet); // delivers a page's Stop
    },
    read: resume,
  },
};

async function resume(wallet, { unfinished: unfinishedOf }) {
  // A Node client with a token resumes a call by repeating it.
  if (unfinishedOf === undefined) return { items: await Array.fromAsync(wallet.order(7)) };
  const open = await unfinishedOf(wallet);
  const { method, input, isStopped } = open;
  return { method, input, isStopped, items: await Array.fromAsync(open.resume()) };
}

const tokens = {};
const lastSteps = {};
const seen = {};
for (const [kind, each] of Object.entries(holders))
  for (const [situation, { make, read, isOnlyForNode }] of Object.entries(situations)) {
    if (isOnlyForNode && kind.endsWith('page')) continue;
    const name = `${kind}, ${situation}`;
    const wallet = each.open(name);
    [steps, interrupt] = [{}, undefined];
    if (stored)
      seen[name] = { result: await read(wallet, { ...each, kind }), cents: await wallet.view(), steps };
    else await make(wallet, { ...each, kind });
    lastSteps[name] = steps;
    if (kind === 'token') tokens[name] = await wallet.save();
  }
process.stdout.write(JSON.stringify(stored ? seen : { tokens, storage, entries, lastSteps }), () =>
  process.exit(),
);
