// The shop as processes: eight instances of `handler` in four processes, and two gateways with two servers. All have one state key.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, startRegistrar } from '@rserpool/testkit/cli-process';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { compileProgram } from '../../support/packed-library.ts';
import { cleanUp, current, temporaryFolder } from '../../releases/project.ts';
import { Balancer } from './balancer.ts';
import { Ledger, Outside } from './outside.ts';
import { startProxies } from './proxies.ts';
import { Traffic } from './traffic.ts';

/** On 'mixed', requests go to both kinds in turn, as while a class moves from `handler` to `serve`. */
export const routes = ['gateway', 'handler', 'mixed'] as const;

/** A process of the shop starts somewhere in this cycle, and each successor takes the next place. So either follows either. */
const versionCycle = ['release', 'release', 'current', 'current'] as const;

const release = await builtRelease(lastRelease);

interface Failure {
  readonly pids: number[];
  readonly startMs: number;
  endMs: number;
}

/** A process and its successors. Several users may make it fail at the same time. */
export class Instance {
  process: CliProcess;
  readonly #start: () => CliProcess;
  readonly #failures: Failure[] = [];
  #replacing: Promise<void> | undefined;
  /** How many users keep the process frozen. */
  #freezes = 0;

  /** @param start gets the number of predecessors */
  constructor(start: (generation: number) => CliProcess) {
    let generation = 0;
    this.#start = () => start(generation++);
    this.process = this.#start();
  }

  /** Joins a replacement that is under way. */
  replace(signal: NodeJS.Signals): Promise<void> {
    return (this.#replacing ??= this.#replace(signal).finally(() => (this.#replacing = undefined)));
  }

  async freezeDuring(wait: () => Promise<void>): Promise<void> {
    if (this.#replacing) await this.#replacing;
    const failure = this.#fail('SIGSTOP');
    this.#freezes++;
    try {
      await wait();
    } finally {
      if (--this.#freezes === 0) this.process.kill('SIGCONT');
      failure.endMs = performance.now();
    }
  }

  /** Whether the process with this id was down or frozen at some time in the interval. */
  hasFailed(pid: number | undefined, startMs: number, endMs: number): boolean {
    return this.#failures.some(
      (failure) =>
        failure.pids.some((each) => each === pid) && failure.startMs <= endMs && startMs <= failure.endMs,
    );
  }

  async #replace(signal: NodeJS.Signals): Promise<void> {
    const failure = this.#fail(signal);
    this.process.kill('SIGCONT'); // a frozen process cannot handle SIGTERM
    await this.process.end();
    this.process = this.#start();
    failure.pids.push(this.process.pid);
    await this.process.event('ready');
    failure.endMs = performance.now();
  }

  #fail(signal: NodeJS.Signals): Failure {
    const failure = { pids: [this.process.pid], startMs: performance.now(), endMs: Infinity };
    this.#failures.push(failure);
    this.process.kill(signal);
    return failure;
  }
}

/** What the site records of one browser. */
export interface Visitor {
  readonly outside: Outside;
  readonly traffic: Traffic;
}

export interface Site {
  readonly origin: string;
  /** For pages without a visitor's name. */
  readonly outside: Outside;
  readonly gateways: readonly Instance[];
  /** Those that run the shop's class. */
  readonly instances: readonly Instance[];
  /** @param name the parameter `visitor` of the page's URL */
  visitor(name: string): Visitor;
  stop(): Promise<void>;
}

async function startProcesses(origin: string, outsidePort: number, ports: readonly number[]) {
  const { asap } = await startRegistrar('--transport', 'sctp-udp');
  const within = ['env', `RSERPOOL_REGISTRAR=${asap}`, 'RSERPOOL_TRANSPORT=sctp-udp'];
  const compile = ({ root }: { readonly root: string }): string =>
    compileProgram(join(import.meta.dirname, 'instance.ts'), temporaryFolder(), root);
  const programs = { release: compile(release), current: compile(current) };
  const withinShop = [
    ...within,
    `RSERPOOL_KEY=${randomBytes(32).toString('hex')}`,
    `OUTSIDE=http://127.0.0.1:${outsidePort}`,
  ];
  const startShop = (place: number, ownPorts: readonly number[] = []): Instance =>
    new Instance((generation) => {
      const version = versionCycle[(place + generation) % versionCycle.length] ?? 'current';
      return new CliProcess(ownPorts.map(String), { program: programs[version], within: withinShop });
    });
  const command = `gateway shop --json --public-pool shop --allow-origin ${origin} --http-name shop.test --forward-header Cookie --caller-header Cookie`;
  const gateway = ports.slice(0, 2).map((port) => ({
    port,
    instance: new Instance(
      () => new CliProcess(`${command} --listen 127.0.0.1:${port}`.split(' '), { within }),
    ),
  }));
  const handler = [2, 4, 6, 8].flatMap((first, place) => {
    const pair = ports.slice(first, first + 2);
    const instance = startShop(place, pair);
    return pair.map((port) => ({ port, instance }));
  });
  const mixed = handler.flatMap((upstream, index) => (index % 2 ? [upstream] : [...gateway, upstream]));
  const gateways = gateway.map(({ instance }) => instance);
  const servers = [startShop(1), startShop(2)];
  const instances = [...servers, ...new Set(handler.map(({ instance }) => instance))];
  await Promise.all([...gateways, ...instances].map(({ process }) => process.event('ready')));
  return { gateways, instances, balancer: new Balancer({ gateway, handler, mixed }) };
}

export async function startSite(): Promise<Site> {
  const [port = 0, ownPort = 0, ...ports] = await freePorts(12);
  const origin = `https://shop.test:${port}`;
  const ledger = new Ledger();
  const visitors = new Map<string, Visitor>();
  const visitor = (name: string): Visitor => {
    const found = visitors.get(name) ?? { outside: new Outside(ledger), traffic: new Traffic() };
    visitors.set(name, found);
    return found;
  };
  const { gateways, instances, balancer } = await startProcesses(origin, ownPort, ports);
  // The outside is at the root, and the load balancer at all other paths.
  const server = createServer((request, response) => {
    const { outside, traffic } = visitor(/\bvisitor=([^;]*)/.exec(request.headers.cookie ?? '')?.[1] ?? '');
    const answering =
      request.url === '/' ? outside.answer(request, response) : balancer.answer(request, response, traffic);
    answering.catch(() => response.destroy()); // a process was killed, or a page has gone
  });
  server.keepAliveTimeout = 0; // or a thawed instance would write to a closed connection
  await once(server.listen(ownPort, '127.0.0.1'), 'listening');
  const proxies = await startProxies(temporaryFolder(), port, routes, ownPort);
  return {
    origin,
    outside: visitor('').outside,
    gateways,
    instances,
    visitor,
    async stop() {
      for (const nginx of proxies) nginx.kill('SIGKILL');
      server.close().closeAllConnections();
      await cleanUp();
    },
  };
}
