import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import type * as rserpool from 'rserpool';
import type { PoolElement, ServedSession, Session } from 'rserpool';
import { Database } from './database.ts';
import { clients, endings, ignoreUndelivered } from './programs.ts';
import type { ClientKind, Ending, Program } from './programs.ts';
import { rowCount, servers } from './servers.ts';
import type { ServerContext } from './servers.ts';

export type Library = typeof rserpool;

export interface Setting {
  readonly client: Library;
  readonly server: Library;
  readonly transport: 'tcp' | 'sctp-udp';
}

const rowsUpTo = (count: number): number[] => Array.from({ length: count }, (_, row) => row);

/** Lets the messages in flight arrive. Each step is a turn of the event loop, so a busy process waits longer. */
async function settle(): Promise<void> {
  for (let step = 0; step < 10; step++) await sleep(30);
}

/** Runs a program with a registrar, two servers and a client. @returns what is wrong with its effects; empty if it is right */
export async function runProgram(program: Program, setting: Setting): Promise<string[]> {
  const run = new ProgramRun(program);
  const { transport } = setting;
  const common = { transport, timing: { heartbeatTimeoutMs: 90_000 }, log: setting.server.silent };
  const ports = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
  await using registrar = await setting.server.Registrar.start({
    ...common,
    ...ports,
    timers: { keepAliveTimeoutMs: 90_000 },
  });
  const network = { ...common, registrars: [registrar.asapAddress] };
  const { processingTimeoutMs }: Ending = endings[program.ending];
  const options = {
    ...network,
    pool: 'rows',
    timeoutMs: 90_000,
    commits: false,
    cookies: 'plain' as const,
    serve: run.serve,
  };
  await using first = await setting.server.PoolElement.register({ ...options, processingTimeoutMs });
  await using user = new setting.client.PoolUser(network);
  const { resend }: ClientKind = clients[program.client];
  const client = await user.openSession('rows', { commits: false, resend, timeoutMs: 90_000 });
  const second = await setting.server.PoolElement.register(options);
  try {
    return await run.play(client, first);
  } finally {
    await Promise.all([user.close().catch(ignoreUndelivered), first.abort(), second.abort()]);
  }
}

class ProgramRun {
  readonly #program: Program;
  readonly #database: Database;
  /** The sessions that the servers have accepted. The first is the one that the program ends. */
  readonly #served: ServerContext[] = [];
  readonly #returned = new Set<ServerContext>();
  readonly #replies: string[] = [];

  constructor(program: Program) {
    this.#program = program;
    this.#database = new Database(program.backlog);
  }

  readonly serve = async (session: ServedSession): Promise<void> => {
    const database = this.#database;
    const isFirst = this.#served.length === 0;
    const rows: number[] = [];
    const context: ServerContext = {
      session,
      rows,
      save: () => session.saveState(Uint8Array.of(rows.length, ...rows)),
      async store(row) {
        if (isFirst) await database.writeAtFirstServer(row);
        else database.written.push(row);
      },
    };
    this.#served.push(context);
    session.on('state', (saved) => rows.push(...saved.subarray(1)));
    await servers[this.#program.server].serve(context).finally(() => this.#returned.add(context));
  };

  async play(client: Session, server: PoolElement): Promise<string[]> {
    const { resendsOn, sendsLate }: ClientKind = clients[this.#program.client];
    if (resendsOn !== undefined)
      client.on(resendsOn, ({ undelivered }: rserpool.FailoverStarted) => {
        for (const { data } of undelivered) void client.send(data);
      });
    await Promise.all([this.#sendRows(client), this.#endFirstSession(client, server)]);
    const state = this.#program.ending === 'client-closes' ? [] : await this.#askForState(client);
    await client.close().catch(ignoreUndelivered);
    const running = this.#served.slice(this.#database.process === 'exited' ? 1 : 0);
    await until(() => running.every((context) => this.#returned.has(context)));
    return this.#faults(rowsUpTo(sendsLate ? rowCount + 1 : rowCount), state);
  }

  async #sendRows(client: Session): Promise<void> {
    const { protocol } = servers[this.#program.server];
    if (protocol === 'login') await client.request('login');
    if (protocol !== 'requests') void this.#readReplies(client);
    for (const row of rowsUpTo(protocol === 'job' ? 1 : rowCount)) {
      if (protocol === 'requests') this.#replies.push((await client.request(String(row))).text());
      else await client.send(String(row));
    }
  }

  async #readReplies(client: Session): Promise<void> {
    for await (const message of client) this.#replies.push(message.text());
  }

  async #endFirstSession(client: Session, server: PoolElement): Promise<void> {
    const database = this.#database;
    await until(() => database.hasReachedHeldRow);
    await settle();
    const [context] = this.#served;
    if (context === undefined) throw new Error('No server has accepted the session.');
    const breakDatabase = (): void => void (database.failsNextWrite = true);
    const exit = (): void => void (database.process = 'exited');
    const ending: Ending = endings[this.#program.ending];
    const ended = ending.run({ ...context, server, client, breakDatabase, exit });
    await until(() => context.session.endReason !== undefined);
    database.session = 'closed';
    if ('sendsLate' in clients[this.#program.client])
      await settle().then(() => client.send(String(rowCount)));
    await until(() => client.state.failovers > 0 || client.state.phase === 'closed');
    await ended;
    database.session = 'left';
    await until(() => client.state.phase !== 'connecting');
    await settle();
  }

  async #askForState(client: Session): Promise<number[]> {
    if (servers[this.#program.server].protocol === 'requests') void this.#readReplies(client);
    const answer = (): string | undefined => this.#replies.find((reply) => reply.startsWith('['));
    await client.send('total');
    await until(() => answer() !== undefined);
    return JSON.parse(answer() ?? '') as number[];
  }

  #faults(sent: readonly number[], state: readonly number[]): string[] {
    const { protocol, countsIn } = servers[this.#program.server];
    const { written } = this.#database;
    const missingIn = (rows: readonly number[]): number => sent.filter((row) => !rows.includes(row)).length;
    const counted = countsIn === 'state' ? state : written;
    const awaitsReplies = protocol === 'requests' || protocol === 'acknowledged';
    const counts = {
      'not stored': missingIn(written),
      'not in the state': countsIn === 'state' ? missingIn(state) : 0,
      'counted again': counted.length - new Set(counted).size,
      'not answered': awaitsReplies ? missingIn(this.#replies.map(Number)) : 0,
    };
    return Object.entries(counts).flatMap(([fault, count]) => (count > 0 ? [`${count} ${fault}`] : []));
  }
}
