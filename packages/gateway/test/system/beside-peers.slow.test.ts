// The same requests go through nginx, HAProxy and `rserpool proxy --mode http`, each before three servers of its own.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { expect, onTestFinished, test } from 'vitest';
import { host, poolOf } from '../pools.ts';

const launcher = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));
/** Far above what a server that works needs, even on a busy machine. */
const timeoutSeconds = 4;
const isSkipped = lacks(missingProgram('nginx', 'haproxy'));

interface Setup {
  readonly port: number;
  readonly servers: readonly number[];
  readonly folder: string;
  /** The oracles are to avoid a server that has failed. They would refuse all clients once all servers have. */
  readonly isWary: boolean;
}

/** Each gives its command line. */
const proxies: Record<string, (setup: Setup) => string[] | Promise<string[]>> = {
  nginx({ port, servers, folder, isWary }) {
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path tmp;`,
    );
    const upstream = servers.map(
      (each) => `server ${host}:${each} max_fails=${Number(isWary)} fail_timeout=2s;`,
    );
    writeFileSync(
      join(folder, 'nginx.conf'),
      `daemon off; master_process off; pid nginx.pid; events {}
      http {
        access_log off; client_max_body_size 0; ${paths.join(' ')}
        proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off; proxy_read_timeout ${timeoutSeconds}s;
        upstream pool { ${upstream.join(' ')} }
        server { listen ${host}:${port}; location / { proxy_pass http://pool; } }
      }`,
    );
    return ['nginx', '-e', 'stderr', '-p', folder, '-c', 'nginx.conf'];
  },
  HAProxy({ port, servers, folder, isWary }) {
    const checks = isWary ? 'check inter 500 rise 1 fall 1' : '';
    const lines = [
      ...['listen pool', 'mode http', `bind ${host}:${port}`, 'balance roundrobin', 'option httpchk /check'],
      ...['client', 'connect', 'server', 'check'].map((kind) => `timeout ${kind} ${timeoutSeconds}s`),
      ...['option redispatch 1', 'retry-on conn-failure empty-response response-timeout'],
      'http-request disable-l7-retry if METH_POST',
      ...servers.map((each) => `server s${each} ${host}:${each} ${checks}`),
    ];
    writeFileSync(join(folder, 'haproxy.cfg'), `${lines.join('\n')}\n`);
    return ['haproxy', '-db', '-n', '100', '-f', 'haproxy.cfg'];
  },
  async rserpool({ port, servers }) {
    const { registrar } = await poolOf(servers);
    const limits = `--timeout ${timeoutSeconds}s --body-timeout ${timeoutSeconds}s --access-log access.log`;
    const words = `proxy Web --mode http --listen ${port} --registrar ${registrar.asapAddress} ${limits}`;
    return [process.execPath, launcher, ...words.split(' ')];
  },
};

type Handler = (incoming: IncomingMessage, response: ServerResponse, server: number) => unknown;

interface Site {
  readonly name: string;
  readonly folder: string;
  readonly servers: readonly Server[];
  readonly ports: readonly number[];
  /** @returns the status and the server's body, or 'broken' */
  readonly ask: (method: string, path: string, headers?: string[], body?: Buffer) => Promise<string>;
}

/** Runs a scenario behind each proxy. @returns what each has shown */
async function behindEach<T>(
  isWary: boolean,
  scenario: () => { handle: Handler; run(site: Site): Promise<T> },
): Promise<Record<string, T>> {
  const free = [...(await freePorts(12))];
  const runs = Object.entries(proxies).map(async ([name, commandOf]) => {
    const [port = 0, ...ports] = free.splice(0, 4);
    const steps = scenario();
    const servers = ports.map((each, index) =>
      createServer({ keepAliveTimeout: 0 }, (incoming, response) => {
        response.setHeader('From-Server', index);
        if (incoming.url === '/ready') response.end();
        else steps.handle(incoming, response, index);
      }).listen(each, host),
    );
    await Promise.all(servers.map((server) => once(server, 'listening')));
    const folder = mkdtempSync(join(tmpdir(), 'beside-peers-'));
    const command = await commandOf({ port, servers: ports, folder, isWary });
    const proxy = new Subprocess(command, { cwd: folder, env: { PATH: process.env['PATH'] } });
    onTestFinished(async () => {
      await proxy.stop('SIGKILL');
      for (const server of servers) server.close().closeAllConnections();
      rmSync(folder, { recursive: true });
    });
    const ask: Site['ask'] = (method, path, more = [], body) =>
      new Promise<string>((resolve, reject) => {
        const headers = [
          'Host',
          'web',
          ...more,
          ...(method === 'GET' ? [] : ['Content-Length', `${body?.length ?? 0}`]),
        ];
        const onAnswer = (answer: IncomingMessage): void =>
          resolve(
            text(answer).then((all) =>
              `${answer.statusCode} ${'from-server' in answer.headers ? all : ''}`.trim(),
            ),
          );
        request({ host, port, method, path, headers, agent: false }, onAnswer).on('error', reject).end(body);
      }).catch(() => 'broken');
    await until(async () => expect(await ask('GET', '/ready'), proxy.stderr.items.join('\n')).toBe('200'));
    return [name, await steps.run({ name, folder, servers, ports, ask })] as const;
  });
  return Object.fromEntries(await Promise.all(runs));
}

const inAll = <T>(expected: T): Record<string, T> => ({
  nginx: expected,
  HAProxy: expected,
  rserpool: expected,
});
const digest = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

test.skipIf(isSkipped)('slow, stalling and failing requests end alike', async () => {
  const upload = Buffer.alloc(8_000_000, 'abcdefg');
  const handlers: Record<string, Handler> = {
    '/upload': async (incoming, response) =>
      response.end(digest(await sleep(500).then(() => buffer(incoming)))),
    '/slow-head': (_, response) => sleep(500).then(() => response.end('late')),
    '/longer-than-the-timeout': async (_, response) => {
      for (let count = 0; count < 5 * timeoutSeconds + 2; count++) await sleep(200, response.write('.'));
      response.end();
    },
    '/unavailable': (_, response) => response.writeHead(503).end('busy'),
    '/hang': () => undefined,
    '/hang-up': ({ socket }) => socket.destroy(),
    '/stall': (_, response) => response.writeHead(200, { 'Content-Length': 9 }).write('half'),
    '/stall-in-chunks': (_, response) => response.write('half'),
    '/half': ({ socket }, response) => response.write('half', () => socket.end()),
  };
  const seen = await behindEach(false, () => {
    const arrived: string[] = [];
    return {
      handle: (incoming, ...rest) =>
        arrived.push(incoming.url ?? '') && handlers[incoming.url ?? '']?.(incoming, ...rest),
      async run({ name, folder, ask }) {
        const paths = Object.keys(handlers);
        const answers = await Promise.all([
          ...paths.map((path) => ask('POST', path, [], path === '/upload' ? upload : undefined)),
          ask('GET', '/two-hosts', ['Host', 'other']),
        ]);
        if (name === 'rserpool') {
          const logged = (): unknown[] =>
            readFileSync(join(folder, 'access.log'), 'utf8').match(/"POST"|two-hosts/g) ?? [];
          await until(() => expect(logged()).toHaveLength(answers.length));
        }
        expect(arrived.sort(), name).toEqual(paths.sort());
        return answers;
      },
    };
  });
  const dots = '.'.repeat(5 * timeoutSeconds + 2);
  expect(seen).toEqual(
    inAll([
      `200 ${digest(upload)}`,
      '200 late',
      `200 ${dots}`,
      '503 busy',
      '504',
      '502',
      'broken',
      'broken',
      'broken',
      '400',
    ]),
  );
});

test.skipIf(isSkipped)('a hung server fails no GET, loses its share, and gets it back', async () => {
  const seen = await behindEach(true, () => {
    let isHung = false;
    const waiting: ServerResponse[] = [];
    return {
      handle(_, response, server) {
        if (server === 0 && isHung) waiting.push(response);
        else response.end(`server ${server}`);
      },
      async run({ ask }) {
        const get = async (count: number): Promise<string[]> => {
          const answers = [];
          while (answers.length < count) answers.push(await ask('GET', '/'));
          return answers;
        };
        isHung = true;
        const failures = (await get(18)).filter((answer) => !answer.startsWith('200'));
        isHung = false;
        for (const response of waiting) response.end(); // as after SIGCONT
        await until(async () =>
          expect((await get(6)).filter((answer) => answer === '200 server 0')).toHaveLength(2),
        );
        return { failures, hasLostShare: waiting.filter(({ req }) => req.url === '/').length < 5 };
      },
    };
  });
  expect(seen).toEqual(inAll({ failures: [], hasLostShare: true }));
});

test.skipIf(isSkipped)('servers that restart in turn fail no GET, and no POST arrives twice', async () => {
  const seen = await behindEach(false, () => {
    let held: ServerResponse[] | undefined;
    const posts = new Map<string, number[]>();
    return {
      handle({ method, url = '' }, response, server) {
        if (method === 'POST') posts.set(url, [...(posts.get(url) ?? []), server]);
        if (held === undefined) response.end();
        else held.push(response);
      },
      async run({ ask, servers, ports }) {
        const outcomes = new Set<string>();
        const six = (method: string, round: number) =>
          [1, 2, 3, 4, 5, 6].map(async (count) => {
            const path = `/${round}/${count}`;
            const status = await ask(method, path);
            const where = posts.get(path)?.map((server) => (server === round ? 'killed' : 'other'));
            outcomes.add(method === 'GET' ? `GET ${status}` : `POST ${status} at ${where?.join()}`);
          });
        for (const [round, server] of servers.entries()) {
          const waiting: ServerResponse[] = (held = []);
          const asked = six('POST', round);
          await until(() => expect(waiting).toHaveLength(6));
          asked.push(...six('GET', round));
          await until(() => expect(waiting).toHaveLength(12));
          held = undefined;
          server.close().closeAllConnections();
          for (const response of waiting) response.end();
          await Promise.all([...asked, ...six('GET', round)]);
          await once(server.listen(ports[round], host), 'listening');
        }
        return [...outcomes].sort();
      },
    };
  });
  expect(seen).toEqual(inAll(['GET 200', 'POST 200 at other', 'POST 502 at killed']));
});
