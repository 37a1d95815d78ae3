// Ordinary mistakes, and what the user sees: mistakes.snapshot.txt is made of this test's results, and the test fails when it is
// stale (`npx vitest run --mode timed packages/rpc/test/mistakes -u` writes it).
import { expect, onTestFinished, test } from 'vitest';
import { PoolElement, PoolUser, logLine } from '@rserpool/pool';
import type { Log, PoolElementOptions, PoolUserOptions } from '@rserpool/pool';
import { connect, serve } from '../src/index.ts';
import type { ConnectOptions, ServeOptions } from '../src/index.ts';
import { key } from './calls-world.ts';
import { echo, startElement, startRegistrar } from '../../pool/test/world.ts';

/** The code on the page is the code that runs. */
const mistakes: readonly (readonly [title: string, code: string])[] = [
  [
    'No registrar at the address: a server',
    "await serve('greeter', greeter, { methods: ['hello'], registrars: ['127.0.0.1:1'] });",
  ],
  [
    'No registrar at the address: a call',
    "await connect('greeter', { registrars: ['127.0.0.1:1'] }).hello({ name: 'Carl' }, { timeoutMs: 3000 });",
  ],
  [
    "The registrar's port for other registrars: a call",
    "await connect('greeter', { registrars: ['127.0.0.1:9901'] }).hello({ name: 'Carl' }, { timeoutMs: 3000 });",
  ],
  [
    'TCP to a registrar that only speaks SCTP: a call',
    "const greeter = connect('greeter', { registrars: ['127.0.0.1:5555'] });\nawait greeter.hello({ name: 'Carl' }, { timeoutMs: 3000 });",
  ],
  [
    'A pool that nobody serves: a call',
    "await connect('greeetr', { registrars }).hello({ name: 'Carl' }, { timeoutMs: 3000 });",
  ],
  [
    'A method that the servers do not have',
    "await connect('greeter', { registrars }).helo({ name: 'Carl' });",
  ],
  ['A call without a session', "await connect('orders', { registrars }).add({ apples: 2 });"],
  ['An input that is no data', "await connect('greeter', { registrars }).hello({ name: () => 'Carl' });"],
  [
    'A handler throws',
    "const till = {\n  pay() {\n    throw new Error('no bank');\n  },\n};\nawait serve('till', till, { methods: ['pay'], registrars });\nawait connect('till', { registrars }).pay();",
  ],
  [
    'Calls to a server of messages',
    "await connect('Echo', { registrars }).hello({ name: 'Carl' }, { timeoutMs: 3000 });",
  ],
  ['A state, but no key', "await serve('orders', Order, { methods: ['add'], registrars });"],
  [
    'No registrar at the address: a session',
    "await new PoolUser({ registrars: ['127.0.0.1:1'] }).openSession('Orders');",
  ],
  [
    'No registrar at the address: a resolution',
    "await new PoolUser({ registrars: ['127.0.0.1:1'] }).resolve('Orders');",
  ],
  [
    'No registrar at the address: an element',
    "await PoolElement.register({ registrars: ['127.0.0.1:1'], pool: 'Orders', commits: false, serve: handle });",
  ],
  [
    "The registrar's port for other registrars",
    "await PoolElement.register({ registrars: ['127.0.0.1:9901'], pool: 'Orders', commits: false, serve: handle });",
  ],
  [
    'TCP to a registrar that only speaks SCTP',
    "await new PoolUser({ registrars: ['127.0.0.1:5555'] }).resolve('Orders');",
  ],
  ['A pool that nobody serves: a session', "await new PoolUser({ registrars }).openSession('Odrers');"],
  ['A pool that nobody serves: a resolution', "await new PoolUser({ registrars }).resolve('Odrers');"],
  [
    "A policy that differs from the pool's",
    "await PoolElement.register({ registrars, pool: 'Orders', commits: false, serve: handle, policy: { name: 'random' } });",
  ],
  [
    'A load in percent',
    "await serve('jobs', greeter, { methods: ['hello'], registrars, policy: { name: 'least-used', load: 37.5 } });",
  ],
  [
    'No room for sessions',
    "await serve('jobs', greeter, { methods: ['hello'], registrars, maxSessions: 0 });",
  ],
  [
    'A wrong load later: the element keeps the old one',
    "const element = await PoolElement.register({\n  registrars,\n  pool: 'Jobs',\n  commits: false, serve: handle,\n  policy: { name: 'least-used', load: 0.5 },\n});\nelement.updatePolicy({ name: 'least-used', load: NaN });",
  ],
  [
    'A web address',
    "await PoolElement.register({ registrars: ['http://127.0.0.1:80'], pool: 'Orders', commits: false, serve: handle });",
  ],
  [
    'A misspelt option',
    "await PoolElement.register({ registrar: ['127.0.0.1:3863'], pool: 'Orders', commits: false, serve: handle });",
  ],
  [
    'A pool without a name',
    "await PoolElement.register({ registrars, pool: '', commits: false, serve: handle });",
  ],
  [
    'The identifier of another element',
    "await PoolElement.register({ registrars, pool: 'Orders', elementId: 1, commits: false, serve: handle });",
  ],
  [
    'A port that is in use',
    "await PoolElement.register({ registrars, listen: '127.0.0.1:3863', pool: 'Orders', commits: false, serve: handle });",
  ],
  [
    'A short cookie key',
    "const cookies = { keys: new Map([[1, Buffer.from('secret')]]), sealingKeyId: 1 };\nawait PoolElement.register({ registrars, pool: 'Orders', commits: false, serve: handle, cookies });",
  ],
  ['No registrars', "await new PoolUser({ registrars: [] }).resolve('Orders');"],
  ['An IPv6 address without brackets', "await new PoolUser({ registrars: ['::1:3863'] }).resolve('Orders');"],
  [
    'TLS to a registrar without TLS',
    "const tls = { client: {} };\nawait new PoolUser({ tls, registrars: ['tls://127.0.0.1:4000'] }).resolve('Orders');",
  ],
  [
    'An object instead of bytes or text',
    "const session = await new PoolUser({ registrars }).openSession('Orders', { commits: false });\nawait session.send({ order: 1 });",
  ],
  [
    'An empty request',
    "const session = await new PoolUser({ registrars }).openSession('Orders', { commits: false });\nawait session.request('');",
  ],
  [
    'A closed session',
    "const session = await new PoolUser({ registrars }).openSession('Orders', { commits: false });\nawait session.close();\nawait session.send('order 1');",
  ],
  [
    '`serve` throws',
    "const serve = async (session) => {\n  for await (const message of session) throw new Error(`cannot serve ${message.text()}`);\n};\nawait PoolElement.register({ registrars, pool: 'Mail', commits: false, serve });\nconst session = await new PoolUser({ registrars }).openSession('Mail', { commits: false });\nawait session.send('this');\nawait new Promise((resolve) => session.once('disconnect', resolve));",
  ],
];

const introduction = `# Common mistakes and their messages

\`registrars\` stands for the address of a registrar at 127.0.0.1:3863, and \`handle\` for a function. The pools \`greeter\` and \`orders\` have servers, with an object and a class.
Lines that begin with "rserpool:" appear on the console unless you pass a \`log\`. Whatever finds no registrar says so within two seconds. Calls give up after ten seconds,
everything else after five. \`timeoutMs\` sets another limit, and \`Infinity\` removes it.
\`packages/rpc/test/mistakes.timed.test.ts\` runs this code and writes this page.
`;

test('the snapshot shows what ordinary mistakes lead to', { timeout: 60_000 }, async () => {
  const registrar = await startRegistrar();
  const overSctp = await startRegistrar({ transport: 'sctp-udp' });
  await startElement([registrar], { pool: 'Orders', elementId: 1, serve: () => undefined });
  await startElement([registrar], { pool: 'Echo', serve: echo('echo') });
  const options = { registrars: [registrar.asapAddress] };
  const servers = [
    await serve('greeter', greeter, { ...options, methods: ['hello'] }),
    await serve('orders', Order, { ...options, methods: ['add'], key }),
  ];
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.abort()));
  });
  const overTcp = await startRegistrar({ transport: 'tcp' });
  const addresses = [registrar.asapAddress, registrar.enrpAddress, overTcp.asapAddress, overSctp.asapAddress];
  const ports = addresses.map((address) => new URL(address).port);
  const translated = (text: string, from: readonly string[], to: readonly string[]): string =>
    from.reduce((result, port, index) => result.replaceAll(port, to[index] ?? ''), text);
  const wellKnown = ['3863', '9901', '4000', '5555'];
  const sections = mistakes.map(async ([title, code], index) => {
    const seen = await outcome(translated(code, wellKnown, ports), [registrar.asapAddress]);
    const text = translated(seen.join('\n'), ports, wellKnown);
    return `## ${index + 1}. ${title}\n\n\`\`\`js\n${code}\n\`\`\`\n\n\`\`\`text\n${text}\n\`\`\`\n`;
  });
  const page = [introduction, ...(await Promise.all(sections))].join('\n');
  await expect(page).toMatchFileSnapshot('mistakes.snapshot.txt');
});

const greeter = { hello: ({ name }: { name: string }) => `Hello, ${name}` };
class Order {
  apples = 0;
  add({ apples }: { apples: number }): number {
    return (this.apples += apples);
  }
}

/** What the console says, and the error. */
async function outcome(code: string, registrars: readonly string[]): Promise<readonly string[]> {
  const lines: string[] = [];
  const log: Log = (level, event, fields = {}) => {
    if (level !== 'warn' && level !== 'error') return;
    const line = `rserpool: ${logLine(event, fields)}`.replace(/\n +at [^]*/, '\n    at ...');
    if (!lines.includes(line)) lines.push(line); // the console does not repeat itself either
  };
  const users: { close(): Promise<void> }[] = [];
  const elements: PoolElement[] = [];
  const scope = {
    ...{ registrars, greeter, Order },
    handle: () => undefined,
    serve: async (pool: string, handlers: object, options: ServeOptions) => {
      elements.push(await serve(pool, handlers, { log, ...options }));
    },
    connect: (pool: string, options: ConnectOptions) => {
      const opened = connect(pool, { log, ...options });
      users.push(opened);
      return opened;
    },
    PoolUser: class extends PoolUser {
      constructor(options: PoolUserOptions) {
        super({ log, ...options });
        users.push(this);
      }
    },
    PoolElement: {
      register: async (options: PoolElementOptions) => {
        const element = await PoolElement.register({ log, ...options });
        elements.push(element);
        return element;
      },
    },
  };
  // oxlint-disable-next-line typescript/no-implied-eval -- the code is above
  const run = new Function('scope', `with (scope) return (async () => { ${code} })()`) as (
    names: typeof scope,
  ) => Promise<void>;
  await run(scope).catch((thrown: unknown) => lines.push(String(thrown)));
  const hasGivenUp = / after \d+ ms/.test(lines.at(-1) ?? '');
  await Promise.all([...users.map((user) => user.close()), ...elements.map((element) => element.abort())]);
  // On a busy machine, also what works can take long enough for an explanation.
  return hasGivenUp ? lines : lines.filter((line) => !line.includes('; still trying'));
}
