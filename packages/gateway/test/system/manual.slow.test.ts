// Follows docs/tools/proxy.md with Debian's programs: five servers and the registrar on one machine, and the clients on another.
// The tests build on each other, as the page does.
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import type { Subprocess } from '@rserpool/runtime/subprocess';
import { beforeAll, describe, expect, test } from 'vitest';
import { block, line, Shell } from './manual.ts';

const postgres = '/usr/lib/postgresql';
const isSkipped = lacks(
  whyNoNetworks(),
  missingProgram('curl', 'dig', 'haproxy', 'nginx', 'prometheus', 'psql', 'setpriv', 'wrk'),
  existsSync(postgres) ? undefined : "not installed: Debian's postgresql",
);

/** Notes each request before it answers, and kills itself in the middle of the 300th if told to. */
const mortalServer = `
  import { appendFileSync } from 'node:fs';
  import { createServer } from 'node:http';
  let count = 0;
  createServer((request, response) => {
    appendFileSync(request.method + '.log', request.url + '\\n');
    if (++count === 300 && process.argv[3] === 'dies') process.kill(process.pid, 'SIGKILL');
    response.write('first half');
    setImmediate(() => response.end('second half'));
  }).listen(process.argv[2], () => console.log('ready'));`;

const ordersServer = `
  import { serve } from 'rserpool/rpc';
  class Order { apples = 0; add({ apples }) { return (this.apples += apples); } }
  await serve('orders', Order, { methods: ['add'], key: 'ab'.repeat(32), registrars: ['10.9.0.1'] });
  console.log('ready');`;

const ports = [8081, 8082, 8083, 8084, 8085];
/** Its answer is also a metric. */
const webServer = (port: number): string => `server { listen ${port}; return 200 "web${port} 1\\n"; }`;

describe.skipIf(isSkipped)('docs/tools/proxy.md', () => {
  let servers: Shell;
  let clients: Shell;
  let registrar: Subprocess;
  let gateway: Subprocess;
  let second: Subprocess;

  function nginx(shell: Shell, name: string, blocks: string): Promise<Subprocess> {
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path tmp;`,
    );
    const main = `daemon off; master_process off; pid ${name}.pid; events {}`;
    shell.write(`${name}.conf`, `${main} http { access_log off; ${paths.join(' ')} ${blocks} }`);
    return shell.start(`nginx -e stderr -p "$PWD" -c ${name}.conf`);
  }

  /** The answers to 400 requests. */
  async function answersAt(port: number): Promise<string[]> {
    return (await clients.run(`curl --fail --fail-early -s 'http://127.0.0.1:${port}/[1-400]'`)).split('\n');
  }

  const firstShare = (answers: readonly string[]): number =>
    answers.filter((answer) => answer === 'web8081 1').length / answers.length;

  beforeAll(async () => {
    const lan = new Lan();
    const folder = mkdtempSync(join(tmpdir(), 'gateway-'));
    chmodSync(folder, 0o777); // PostgreSQL does not run as root
    symlinkSync(
      fileURLToPath(new URL('../../../../node_modules', import.meta.url)),
      join(folder, 'node_modules'),
    );
    servers = new Shell(lan.machine(1), folder, { RSERPOOL_KEY: '0123456789abcdef'.repeat(4) });
    clients = new Shell(lan.machine(2), folder, { RSERPOOL_REGISTRAR: '10.9.0.1' });
    registrar = await servers.start('rserpool registrar --asap 0.0.0.0');
    await nginx(
      servers,
      'most',
      ports
        .filter((port) => port !== 8082)
        .map(webServer)
        .join(' '),
    );
    second = await nginx(servers, 'second', webServer(8082));
    servers.write('load1', '0\n');
    servers.write('load2', '75%\n');
    const others = ports
      .slice(1)
      .map((port) => line('rserpool register Web tcp:8082').replace('8082', String(port)));
    await Promise.all(
      [line('rserpool register Web tcp:8081'), ...others].map((command) => servers.start(command)),
    );
    [gateway] = await Promise.all([
      clients.start(line('rserpool gateway')),
      clients.start(line('rserpool proxy Web')),
      clients.start(line('rserpool dns')),
    ]);
    clients.write('prometheus.yml', `global: { scrape_interval: 1s }\n${block('yaml', 'http_sd_configs')}`);
    await clients.start(
      'prometheus --config.file prometheus.yml --storage.tsdb.path data --web.listen-address 127.0.0.1:9090',
    );
    return async () => {
      await Promise.all([clients.close(), servers.close()]);
      await lan.close();
      rmSync(folder, { recursive: true, maxRetries: 3 });
    };
  });

  test('curl reaches nginx through the proxy, by load', async () => {
    expect(await clients.run(line('curl --fail http://127.0.0.1:8000'))).toMatch(/^web/);
    expect(await clients.run('curl --http2 -d a=1 http://127.0.0.1:8000/')).toMatch(/^web/);
    const answers = await answersAt(8000);
    expect(new Set(answers).size).toBe(5);
    expect(Math.abs(firstShare(answers) - 0.5)).toBeLessThan(0.15); // six standard deviations
    expect(await clients.run('curl http://127.0.0.1:9100/metrics')).toContain(
      'responses_total{code="200"} 402',
    );
  });

  test('psql reaches PostgreSQL through a Unix socket, also one that a killed proxy has left', async () => {
    const bin = join(postgres, readdirSync(postgres).at(-1) ?? '', 'bin');
    const asNobody = 'setpriv --reuid 65534 --regid 65534 --clear-groups';
    await servers.run(`${asNobody} ${bin}/initdb --no-sync -A trust -U postgres database`);
    await servers.run('echo host all all 10.9.0.2/32 trust >> database/pg_hba.conf');
    await servers.start(`${asNobody} ${bin}/postgres -D database -h 0.0.0.0 -p 5432 -k ''`);
    await servers.start(line('rserpool register Database tcp:5432'));
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      const proxy = await clients.start(line('rserpool proxy Database'));
      expect(await clients.run(line('psql'))).toBe('42');
      expect(await proxy.stop(signal)).toMatchObject(signal === 'SIGTERM' ? { code: 0 } : { signal });
    }
  });

  test('dig gets weights over UDP, over TCP and through the UDP proxy, and no other zone', async () => {
    await Promise.all([
      servers.start('rserpool dns Web --listen 0.0.0.0:8600'),
      servers.start('rserpool register Names udp:10.9.0.1:8600'),
    ]);
    await clients.start('rserpool proxy Names --mode udp --listen 8003');
    const records = ports
      .map((port) => `0 ${port === 8081 ? 65_535 : 16_384} ${port} ip-10-9-0-1-p${port}.web.pool.`)
      .sort();
    for (const command of [line('dig'), `${line('dig')} +tcp`, line('dig').replace('8600', '8003')])
      expect((await clients.run(command)).split('\n').sort()).toEqual(records);
    const dig = (question: string): Promise<string> => clients.run(`dig @127.0.0.1 -p 8600 ${question}`);
    expect(await dig('other.example')).toContain('REFUSED');
    expect(await dig('web.pool HTTPS')).toMatch(/NOERROR.*SOA/s);
    expect(await dig('web.pool +edns=1 +noednsnegotiation')).toContain('BADVERS');
  });

  test('HAProxy follows the loads, and nginx the addresses', async () => {
    clients.write('haproxy.cfg', block('haproxy', 'server-template'));
    await clients.start('haproxy -db -n 100 -f haproxy.cfg');
    await nginx(clients, 'front', block('nginx', 'resolver'));
    await until(async () => {
      const answers = await answersAt(8001);
      expect(new Set(answers).size).toBe(5);
      expect(firstShare(answers)).toBeCloseTo(1 / 2, 1);
    });
    servers.write('load1', '15/16');
    await until(async () => expect(firstShare(await answersAt(8001))).toBeCloseTo(1 / 17, 1));
    expect(firstShare(await answersAt(8002))).toBe(1);
  });

  test("a client's address gets from curl through HAProxy and the proxy to nginx", async () => {
    await nginx(servers, 'behind', 'server { listen 8005 proxy_protocol; return 200 $proxy_protocol_addr; }');
    await servers.start('rserpool register Behind tcp:8005');
    const server = 'server one 127.0.0.1:8004 send-proxy-v2 proxy-v2-options crc32c';
    clients.write('before.cfg', `listen before\n bind 127.0.0.1:8003\n ${server}\n`);
    await clients.start('haproxy -db -n 100 -f before.cfg');
    for (const version of ['v1', 'v2']) {
      const proxy = await clients.start(
        `rserpool proxy Behind --listen 8004 --accept-proxy --send-proxy ${version}`,
      );
      for (const target of ['127.0.0.1:8003', '--haproxy-protocol 127.0.0.1:8004'])
        await until(async () =>
          expect(await clients.run(`curl --interface 127.0.0.9 ${target}`)).toBe('127.0.0.9'),
        );
      await proxy.stop('SIGTERM');
    }
  });

  test('a server killed under wrk fails no GET, and no POST arrives twice', async () => {
    clients.write('mortal.mjs', mortalServer);
    await servers.start('node mortal.mjs 8091');
    // With checks that always pass, only the proxy can notice.
    await Promise.all(
      [8091, 8092].map((port) => servers.start(`rserpool register Mortal tcp:10.9.0.1:${port} --check true`)),
    );
    for (const method of ['GET', 'POST']) {
      const victim = await servers.start('node mortal.mjs 8092 dies');
      const proxy = await clients.start('rserpool proxy Mortal --listen 8004 --mode http');
      clients.write(
        'load.lua',
        `sent, answered = 0, 0
        function request() sent = sent + 1; return wrk.format("${method}", "/" .. sent) end
        function response() answered = answered + 1; if answered == 2000 then io.open("${method}.done", "w") end end`,
      );
      const stop = `while [ ! -e ${method}.done ] && kill -0 $!; do sleep 0.1; done; kill -INT $!; wait`;
      const report = await clients.run(
        `wrk -t1 -c32 -d40 --timeout 40 -s load.lua http://127.0.0.1:8004 & ${stop}`,
      );
      expect([(await victim.ended).signal, report]).toEqual([
        'SIGKILL',
        expect.stringContaining('requests in'),
      ]);
      const repeated = await clients.run(`sort ${method}.log | uniq -d`);
      expect(/Non-2xx|Socket errors/.test(report), report).toBe(method === 'POST');
      expect(repeated !== '').toBe(method === 'GET');
      await proxy.stop('SIGTERM');
    }
  });

  test('curl selects a server, and Prometheus scrapes all', async () => {
    expect(await clients.run(line('curl --fail http://127.0.0.1:8500'))).toContain('"host":"10.9.0.1"');
    const query = `curl http://127.0.0.1:9090/api/v1/query -d 'query=sum(up{pool="Web"})'`;
    await until(async () => expect(await clients.run(query)).toContain(',"5"]'));
  });

  test("Node's http and undici reach the pool, and the program ends", async () => {
    clients.write(
      'client.mjs',
      block('js', 'PoolAgent')
        .replace('rserpool/agent', '@rserpool/gateway/agent')
        .replace('127.0.0.1:3863', '10.9.0.1:3863'),
    );
    expect((await clients.run('node client.mjs')).match(/web\d+/g)).toHaveLength(2);
  });

  test("curl's session survives its server and its gateway", async () => {
    clients.write('orders.mjs', ordersServer);
    const server = await servers.start('node orders.mjs');
    expect(await clients.run(line('curl -D head'))).toBe('2');
    await Promise.all([server.stop('SIGKILL'), gateway.stop('SIGKILL')]);
    await servers.start('node orders.mjs');
    await clients.start(line('rserpool gateway'));
    expect(await clients.run(line('curl -H'))).toBe('5');
  });

  test('a dead server leaves DNS, and everything goes on without the registrar', async () => {
    second.kill('SIGKILL');
    await until(async () => expect((await clients.run(line('dig'))).split('\n')).toHaveLength(4));
    registrar.kill('SIGKILL');
    await until(async () =>
      expect(await clients.run('curl 127.0.0.1:9100/metrics')).toContain('stale{pool="Web"} 1'),
    );
    expect((await answersAt(8000)).join()).toMatch(/^(web808[1345] 1,?){400}$/);
    expect(await clients.run(line('dig'))).toContain('8081');
  });
});
