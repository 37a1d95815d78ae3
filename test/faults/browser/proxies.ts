// Two nginx in a row. The inner one consumes `X-Accel-Buffering`, so the outer one, which has TLS and HTTP/2, buffers every response.
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { bundleClient } from './tab.ts';

async function startNginx(folder: string, name: string, servers: string): Promise<Subprocess> {
  writeFileSync(
    join(folder, `${name}.conf`),
    `daemon off;
    master_process off;
    pid ${name}.pid;
    events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${name};`).join(' ')}
      types { text/html html; text/javascript js; }
      proxy_set_header Host $http_host;
      ${servers}
    }`,
  );
  const nginx = new Subprocess(['nginx', '-p', folder, '-c', `${name}.conf`, '-e', `${name}.log`]);
  await until(() => existsSync(join(folder, `${name}.pid`)));
  return nginx;
}

/** Serves page.html at `port`, and passes the routes on to the load balancer. */
export async function startProxies(
  folder: string,
  port: number,
  routes: readonly string[],
  balancerPort: number,
): Promise<Subprocess[]> {
  mkdirSync(join(folder, 'public'));
  writeFileSync(join(folder, 'public/rserpool.js'), await bundleClient());
  const release = await builtRelease(lastRelease);
  writeFileSync(join(folder, 'public/last-release.js'), await bundleClient(release.root));
  copyFileSync(join(import.meta.dirname, 'page.html'), join(folder, 'public/index.html'));
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=shop.test -keyout key.pem -out cert.pem';
  execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' });

  const [innerPort] = await freePorts(1);
  const locations = routes.map(
    (name) => `location /${name}/ { proxy_pass http://127.0.0.1:${balancerPort}; }`,
  );
  const inner = `server { listen 127.0.0.1:${innerPort}; root public; ${locations.join('\n')} }`;
  const outer = `server {
      listen 127.0.0.1:${port} ssl http2;
      ssl_certificate cert.pem;
      ssl_certificate_key key.pem;
      location / { proxy_pass http://127.0.0.1:${innerPort}; }
    }`;
  return Promise.all([startNginx(folder, 'inner', inner), startNginx(folder, 'outer', outer)]);
}
