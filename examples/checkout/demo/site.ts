// A stand-in for a hosting platform: it serves the page and the mocks, forwards /api/ to the server, and kills that on request.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type IncomingMessage, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { type AppServer, forward, startAppServer } from './app-server.ts';
import { type MockHooks, type Reply, jsonReply } from './mock-api.ts';
import { MockStripe } from './mock-stripe.ts';
import { MockWarehouse } from './mock-warehouse.ts';

export type Service = 'Server' | 'Stripe' | 'Warehouse';

interface SiteOptions {
  readonly port: number;
  readonly databaseUrl: string;
  /** Is awaited between a service's effect and its reply. */
  delayReply(service: Service): Promise<void>;
}

const pathOf = (name: string): string => fileURLToPath(new URL(`../${name}`, import.meta.url));

export class Site {
  readonly stripe = new MockStripe(this.#hooksOf('Stripe'));
  readonly warehouse = new MockWarehouse(this.#hooksOf('Warehouse'));
  readonly #options: SiteOptions;
  readonly #stateKey = randomBytes(32).toString('hex');
  readonly #logLines: string[] = [];
  /** Undefined while a server starts. */
  #server: AppServer | undefined;

  readonly #front = createServer((request, response) => {
    if (!request.url?.startsWith('/api/'))
      this.#reply(request).then(
        ({ status, headers, body }) => response.writeHead(status, headers).end(body),
        (error: unknown) => response.writeHead(500).end(String(error)),
      );
    else if (this.#server === undefined) response.writeHead(503).end();
    else forward(request, response, this.#server, () => this.#options.delayReply('Server'));
  });

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#front.address() as AddressInfo).port}`;
  }

  async start(): Promise<void> {
    const options = { bundle: true, format: 'esm', outdir: pathOf('dist') } as const;
    await build({ ...options, entryPoints: { page: pathOf('page/main.ts') } });
    await build({ ...options, entryPoints: { server: pathOf('server/main.ts') }, packages: 'external' });
    await once(this.#front.listen(this.#options.port, '127.0.0.1'), 'listening');
    await this.#startServer();
  }

  async #startServer(): Promise<void> {
    this.#server = await startAppServer(pathOf('dist/server.js'), {
      RSERPOOL_KEY: this.#stateKey,
      ...process.env,
      DATABASE_URL: this.#options.databaseUrl,
      STRIPE_SECRET_KEY: 'sk_test_mock',
      STRIPE_URL: this.url,
      WAREHOUSE_URL: `${this.url}/warehouse`,
    });
    this.#log('Server', 'started');
  }

  async #killAndRestartServer(): Promise<void> {
    if (this.#server === undefined) return;
    this.#server.child.kill('SIGKILL');
    this.#server = undefined;
    this.#log('Server', 'got SIGKILL. A job that it was running is retried in about 15 s');
    await this.#startServer();
  }

  async #reply(request: IncomingMessage): Promise<Reply> {
    const [path = ''] = String(request.url).split('?');
    if (path.startsWith('/v1/')) return this.stripe.handle(request);
    if (path.startsWith('/warehouse/')) return this.warehouse.handle(request);
    switch (`${String(request.method)} ${path}`) {
      case 'GET /':
        return fileReply('text/html', 'page/index.html', 'demo/panel.html');
      case 'GET /style.css':
        return fileReply('text/css', 'page/style.css');
      case 'GET /main.js':
        return fileReply('text/javascript', 'dist/page.js');
      case 'GET /demo/state':
        return jsonReply(200, {
          charges: this.stripe.charges.length,
          parcels: this.warehouse.parcels.length,
          log: this.#logLines.slice(-20),
        });
      case 'POST /demo/kill':
        await this.#killAndRestartServer();
        return jsonReply(200, {});
      case 'POST /demo/fail-stripe':
        this.stripe.failuresLeft = 1;
        this.#log('Stripe', 'will fail its next request');
        return jsonReply(200, {});
      case 'POST /demo/fail-warehouse':
        this.warehouse.failuresLeft = 1;
        this.#log('Warehouse', 'will fail its next request');
        return jsonReply(200, {});
      default:
        return jsonReply(404, {});
    }
  }

  #hooksOf(service: Service): MockHooks {
    return { log: (text) => this.#log(service, text), delayReply: () => this.#options.delayReply(service) };
  }

  #log(service: Service, text: string): void {
    this.#logLines.push(`${new Date().toTimeString().slice(0, 8)} ${service} ${text}.`);
  }
}

async function fileReply(type: string, ...names: string[]): Promise<Reply> {
  const contents = await Promise.all(names.map((name) => readFile(pathOf(name), 'utf8')));
  return { status: 200, headers: { 'content-type': type }, body: contents.join('') };
}
