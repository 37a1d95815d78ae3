// Runs examples/collector with Debian's PostgreSQL, through poison messages, SIGKILL of the client and of a server, a database outage, and a database
// that falls silent.
// No clock decides: an open transaction holds the key of one row, so the upload waits there until the failure has happened.
import assert from 'node:assert/strict';
import { execFileSync, execSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { connect as connectSocket, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { missingPostgres, Postgres } from '@rserpool/testkit/postgres';
import { until } from '@rserpool/testkit/until';
import { Registrar } from 'rserpool';

if (lacks(missingPostgres())) process.exit();
const example = fileURLToPath(new URL('../../../examples/collector/', import.meta.url));
for (const command of [
  'npm ci --include=dev --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error',
  'node ../../node_modules/typescript-native/bin/tsc',
])
  execSync(command, { cwd: example, stdio: 'inherit' });

const folder = mkdtempSync(join(tmpdir(), 'collector-'));
const children: { name: string; child: ChildProcess; output: { stderr: string } }[] = [];

const postgres = await Postgres.start();

process.on('exit', (code) => {
  for (const { name, child, output } of children) {
    child.kill('SIGKILL');
    if (code !== 0) console.error(`${name}:\n${output.stderr.slice(-2_000)}`);
  }
  rmSync(folder, { recursive: true });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

// Typed here, because the project's type check runs without the example's dependencies.
interface Connection {
  connect(): Promise<void>;
  query(sql: string): Promise<{ rows: Record<string, unknown>[] }>;
  end(): Promise<void>;
  on(event: 'error', listener: () => void): void;
}
const { Client } = createRequire(example)('pg') as { Client: new (url: string) => Connection };

async function connect(): Promise<Connection> {
  const connection = new Client(postgres.url);
  connection.on('error', () => undefined); // the outage ends an idle connection; a failed query still rejects
  await connection.connect();
  return connection;
}

async function query(sql: string): Promise<Record<string, unknown>[]> {
  const connection = await connect();
  const { rows } = await connection.query(sql);
  await connection.end();
  return rows;
}

/** Blocks the insertion of this line until the returned connection ends. */
async function holdLine(line: number): Promise<Connection> {
  const connection = await connect();
  await connection.query(`BEGIN; INSERT INTO readings VALUES ('meter', ${line}, 'held', 0)`);
  return connection;
}

/** Waits until a server is blocked by the held line, and returns its name. */
async function blockedServer(line: number): Promise<string> {
  let name: unknown;
  await until(async () => {
    const [row] = await query(`
      SELECT application_name FROM pg_stat_activity
      WHERE wait_event = 'transactionid' AND (SELECT max(line) FROM readings) >= ${line - 100}`);
    name = row?.['application_name'];
    return name !== undefined;
  });
  return String(name);
}

await query(readFileSync(join(example, 'schema.sql'), 'utf8'));

/** The servers' open connections to the database, which pass through a relay, and the relay's own connection for each. */
const relayed = new Map<Socket, Socket>();
const relay = createServer((server) => {
  const database = connectSocket(postgres.port, '127.0.0.1');
  relayed.set(server, database);
  server.pipe(database).pipe(server);
  database.on('error', () => server.destroy());
  server.on('error', () => server.destroy());
  server.on('close', () => {
    relayed.delete(server);
    database.destroy();
  });
});
await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
const relayUrl = `postgres://postgres@127.0.0.1:${(relay.address() as AddressInfo).port}/postgres`;

/** As in a failover, the open connections carry nothing any more, and new ones work. @returns the silent ones */
function silenceConnections(): Socket[] {
  for (const [server, database] of relayed) {
    database.unpipe(server).destroy();
    server.unpipe(database).resume();
  }
  return [...relayed.keys()];
}

const command = fileURLToPath(new URL('../../../packages/cli/bin/rserpool.js', import.meta.url));
execFileSync(process.execPath, [command, 'keys', '--pool', 'readings'], { cwd: folder });
const credential = (role: string) => join(folder, 'keys', role);
const registrar = await Registrar.start({
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  credential: credential('registrar'),
});

function start(role: 'server' | 'client', name: string, ...args: string[]) {
  const child = spawn(process.execPath, [`${role}.ts`, ...args], {
    cwd: example,
    env: {
      ...process.env,
      DATABASE_URL: relayUrl,
      PGAPPNAME: name,
      RSERPOOL_REGISTRAR: registrar.asapAddress,
      RSERPOOL_CREDENTIAL: credential(role),
    },
  });
  const program = {
    stdout: '',
    stderr: '',
    async end(signal?: NodeJS.Signals): Promise<number | null> {
      if (signal !== undefined) child.kill(signal);
      await until(() => child.exitCode !== null || child.signalCode !== null);
      await closed;
      return child.exitCode;
    },
  };
  const closed = once(child, 'close');
  child.stdout.on('data', (data) => (program.stdout += String(data)));
  child.stderr.on('data', (data) => (program.stderr += String(data)));
  children.push({ name, child, output: program });
  return program;
}

const servers = new Map(['a', 'b', 'c'].map((name) => [name, start('server', name)]));
await until(() => [...servers.values()].every(({ stdout }) => stdout.includes('Serving')));

const path = join(folder, 'meter.jsonl');
const startClient = () => start('client', 'client', 'meter', path);
// The first makes the database fail, and the second `JSON.parse`.
const poison = new Map([
  [730, '{"sensor":"s","watt_hours":"unknown"}'],
  [4_010, '{"sensor":"s","watt_h'],
]);
const rowOf = (line: number) => ({ line, sensor: `s${line % 7}`, watt_hours: (line * 7_919) % 1_000 });
const allRows = Array.from({ length: 5_000 }, (_, index) => rowOf(index + 1));
const textOf = ({ line, ...reading }: ReturnType<typeof rowOf>) =>
  `${poison.get(line) ?? JSON.stringify(reading)}\n`;
writeFileSync(path, allRows.map(textOf).join(''));

/** Reads the token as docs/reference/formats/session-tokens.md describes it. */
const storedPosition = () =>
  Number(Buffer.from(readFileSync(`${path}.token`, 'utf8').split('.')[2] ?? '', 'base64url').toString());

console.log('the client is killed after a poison message, with a batch that is stored but not committed');
const holds = await Promise.all([holdLine(1_500), holdLine(2_500), holdLine(3_500)]);
let client = startClient();
await blockedServer(1_500);
await until(() => storedPosition() >= 1_400);
await client.end('SIGKILL');
await holds[0].end();
await until(async () => (await query('SELECT FROM readings WHERE line = 1500')).length === 1);
assert.ok(storedPosition() < 1_500);
await query('DELETE FROM readings WHERE line = 1'); // it would return if the client started again from the beginning
client = startClient();

console.log('its server is killed');
const victim = await blockedServer(2_500);
await servers.get(victim)?.end('SIGKILL');
assert.ok(servers.delete(victim));
await holds[1].end();

console.log('the database is down until all servers are sick');
await blockedServer(3_500);
await postgres.crash();
await until(() => [...servers.values()].every(({ stderr }) => stderr.includes('not healthy')));
await postgres.boot();

async function checkUpload(upload: ReturnType<typeof start>): Promise<void> {
  assert.equal(await upload.end(), 2);
  const rows = allRows.filter(({ line }) => !poison.has(line));
  const wattHours = rows.reduce((sum, row) => sum + row.watt_hours, 0);
  assert.equal(
    upload.stdout,
    `${rows.length} readings, ${wattHours} Wh\nLines set aside in ${path}.dead: 730, 4010\n`,
  );
  assert.deepEqual(await query('SELECT line, sensor, watt_hours FROM readings ORDER BY line'), rows.slice(1));
  for (const [line, text] of poison) assert.equal(readFileSync(`${path}.dead/${line}`, 'utf8'), text);
}
await checkUpload(client);

console.log('a later run adds only an appended line');
allRows.push(rowOf(5_001));
appendFileSync(path, textOf(rowOf(5_001)));
await checkUpload(startClient());

console.log('the database falls silent during a query, and the servers give up those connections');
const hold = await holdLine(5_002);
allRows.push(rowOf(5_002));
appendFileSync(path, textOf(rowOf(5_002)));
client = startClient();
await blockedServer(5_002);
const silent = silenceConnections();
await hold.end();
await checkUpload(client);
await until(() => silent.every(({ closed }) => closed));

console.log('a replaced file is refused by its token, and without that by the server');
const [original, token] = [readFileSync(path), readFileSync(`${path}.token`)];
writeFileSync(path, '{"sensor":"new","watt_hours":1}\n'.repeat(6_000));
for (const refusal of [/the token belongs to another source/, /'other-file': Line 2 /]) {
  client = startClient();
  assert.equal(await client.end(), 1);
  assert.match(client.stderr, refusal);
  rmSync(`${path}.token`);
}
assert.deepEqual(await query("SELECT FROM readings WHERE sensor = 'new' AND line > 1"), []);
writeFileSync(path, original);
writeFileSync(`${path}.token`, token);

console.log('a damaged token stops the client, and stays as it is');
const damaged = readFileSync(`${path}.token`, 'utf8').slice(0, -5);
writeFileSync(`${path}.token`, damaged);
client = startClient();
assert.equal(await client.end(), 1);
assert.match(client.stderr, /the token is damaged/);
assert.equal(readFileSync(`${path}.token`, 'utf8'), damaged);

console.log("the README's sample gives the README's output");
const sample = join(folder, 'readings.jsonl');
copyFileSync(join(example, 'readings.jsonl'), sample);
client = start('client', 'client', 'house-1', sample);
assert.equal(await client.end(), 2);
const shown = /```text\n(.*?)```/s.exec(readFileSync(join(example, 'README.md'), 'utf8'))?.[1];
assert.equal(client.stdout.replace(folder, '/tmp'), shown);

console.log('SIGTERM ends the servers, although their database connections are open');
for (const server of servers.values()) assert.equal(await server.end('SIGTERM'), null);
await registrar.stop();
await postgres.stop();
