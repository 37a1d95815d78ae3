// The shop as processes: two instances of `handler`, and two gateways with two servers. All have one state key.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, startRegistrar } from '@rserpool/testkit/cli-process';
import type { CliProcessOptions } from '@rserpool/testkit/cli-process';
import { cleanUp, temporaryFolder } from '../releases/project.ts';
import { Outside } from './outside.ts';
import { startProxies } from './proxies.ts';

/** On 'mixed', requests go to both kinds in turn, as while a class moves from `handler` to `serve`. */
export const routes = ['gateway', 'handler', 'mixed'] as const;

export class Instance {
  process: CliProcess;
  readonly #start: () => CliProcess;

  constructor(args: readonly string[], options: CliProcessOptions) {
    this.#start = () => new CliProcess(args, options);
    this.process = this.#start();
  }

  async replace(signal: NodeJS.Signals): Promise<void> {
    this.process.kill(signal);
    await this.process.end();
    this.process = this.#start();
    await this.process.event('ready');
  }
}

export interface Site {
  readonly origin: string;
  readonly outside: Outside;
  readonly gateways: readonly Instance[];
  /** Those that run the shop's class. */
  readonly instances: readonly Instance[];
  stop(): Promise<void>;
}

export async function startSite(): Promise<Site> {
  const [port = 0, outsidePort, ...mixed] = await freePorts(6);
  const [gateway, handler] = [mixed.slice(0, 2), mixed.slice(2)];
  const origin = `https://shop.test:${port}`;
  const outside = new Outside();
  const server = createServer((request, response) => {
    outside.answer(request, response).catch(() => response.destroy()); // its sender was killed
  });
  server.keepAliveTimeout = 0; // or a thawed instance would write to a closed connection
  await once(server.listen(outsidePort, '127.0.0.1'), 'listening');

  const { asap } = await startRegistrar();
  const within = ['env', `RSERPOOL_REGISTRAR=${asap}`];
  const shop = {
    program: join(import.meta.dirname, 'instance.ts'),
    nodeOptions: ['--import', 'tsx'],
    within: [
      ...within,
      `RSERPOOL_KEY=${randomBytes(32).toString('hex')}`,
      `OUTSIDE=http://127.0.0.1:${outsidePort}`,
    ],
  };
  const command = `gateway shop --json --public-pool shop --allow-origin ${origin} --http-name shop.test --forward-header Cookie`;
  const gateways = gateway.map(
    (one) => new Instance(`${command} --listen 127.0.0.1:${one}`.split(' '), { within }),
  );
  const instances = [[], [], ...handler.map((one) => [String(one)])].map((args) => new Instance(args, shop));
  await Promise.all([...gateways, ...instances].map(({ process }) => process.event('ready')));
  const proxies = await startProxies(temporaryFolder(), port, { gateway, handler, mixed });
  return {
    origin,
    outside,
    gateways,
    instances,
    async stop() {
      for (const nginx of proxies) nginx.kill('SIGKILL');
      server.close().closeAllConnections();
      await cleanUp();
    },
  };
}
