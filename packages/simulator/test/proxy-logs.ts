// Writes requests as other proxies log them. Where the manual configures a format, its text supplies the fields.
import { readFileSync } from 'node:fs';

export const manual = readFileSync(new URL('../../../docs/tools/log-replay.md', import.meta.url), 'utf8');

interface Request {
  readonly atMs: number;
  readonly ms: number;
  readonly method: string;
  readonly status: number;
  readonly service: string;
  readonly server?: string;
}

type LineOf = (request: Request) => string;

const iso = (ms: number): string => new Date(ms).toISOString();
const agent = 'Mozilla/5.0 (X11; "odd" {1})';

const envoyText: LineOf = ({ atMs, ms, method, status, service, server = '-' }) =>
  `[${iso(atMs)}] "${method} /a HTTP/2" ${status} - 7 9 ${ms} - "10.9.9.9, 10.8.8.8" "${agent}" "id" "${service}" "${server}"`;

const istioText: LineOf = ({ atMs, ms, method, status, service, server = '-' }) =>
  `[${iso(atMs)}] "${method} /a HTTP/1.1" ${status} - via_upstream - "-" 7 9 ${ms} ${ms} "-" "${agent}" "id" "shop:80" "${server}" outbound|80||${service} 10.1.1.1:5000 10.2.2.2:80 10.1.1.1:5001 - default`;

const envoyJson: LineOf = ({ atMs, ms, method, status, service, server }) => {
  const operators: Record<string, unknown> = {
    START_TIME: iso(atMs),
    'REQ(:METHOD)': method,
    RESPONSE_CODE: status,
    DURATION: ms,
    UPSTREAM_HOST: server,
    UPSTREAM_CLUSTER: service,
  };
  const fields = [...manual.matchAll(/(\w+): '%(.+)%'/g)];
  return JSON.stringify(
    Object.fromEntries(fields.map(([, key = '', name = '']) => [key, operators[name] ?? null])),
  );
};

const traefikText: LineOf = ({ atMs, ms, method, status, service, server }) =>
  `10.9.9.9 - - [01/Mar/2026:${iso(atMs).slice(11, 19)} +0000] "${method} /a HTTP/1.1" ${status} 9 "-" "${agent}" 17 "${service}@file" "${server ? `http://${server}` : '-'}" ${ms}ms`;

const traefikJson: LineOf = ({ atMs, ms, method, status, service, server }) =>
  JSON.stringify({
    DownstreamStatus: status,
    Duration: 1e6 * ms,
    RequestHost: 'shop',
    RequestMethod: method,
    RouterName: 'web@file',
    ServiceAddr: server,
    ServiceName: `${service}@file`,
    StartUTC: iso(atMs).replace('Z', '000001Z'),
    level: 'info',
    msg: '',
    time: iso(atMs + ms).replace(/\.\d+/, ''),
  });

function caddyJson({ atMs, ms, method, status, service }: Request, more: object): string {
  return JSON.stringify({
    level: 'info',
    ts: (atMs + ms) / 1_000,
    logger: 'http.log.access.log0',
    msg: 'handled request',
    request: { method, host: service, headers: { 'User-Agent': [agent] } },
    duration: ms / 1_000,
    size: 9,
    status,
    ...more,
  });
}

const caddyField = /log_append (\S+) \{/.exec(manual)?.[1] ?? '';
const caddyHeader = /header_down (\S+) \{/.exec(manual)?.[1] ?? '';

/** A request without a target is logged late, so only its time of creation is right. */
const albText: LineOf = ({ atMs, ms, method, status, service, server }) =>
  [
    `h2 ${iso(atMs + (server ? ms : 10_000))} app/shop/0123abcd 10.9.9.9:5000`,
    server
      ? `${server} 0.000 ${(ms / 1_000).toFixed(3)} 0.000 ${status} ${status}`
      : `- -1 -1 -1 ${status} -`,
    `7 9 "${method} https://shop:443/a HTTP/2.0" "${agent}" TLS_AES_128_GCM_SHA256 TLSv1.3`,
    `arn:aws:elasticloadbalancing:eu-west-1:111122223333:targetgroup/${service}/4567cdef`,
    `"Root=1-2-3" "shop" "session-reused" 0 ${iso(atMs)} "forward" "-" "-" "${server ?? '-'}" "-" "-" "-" TID_1`,
  ].join(' ');

export const proxyLines: { title: string; recipe: string; lineOf: LineOf }[] = [
  { title: 'Envoy JSON', recipe: 'envoy', lineOf: envoyJson },
  { title: 'Envoy text', recipe: 'envoy', lineOf: envoyText },
  { title: 'Istio text', recipe: 'envoy', lineOf: istioText },
  { title: 'Traefik JSON', recipe: 'traefik', lineOf: traefikJson },
  { title: 'Traefik text', recipe: 'traefik', lineOf: traefikText },
  {
    title: 'Caddy with a field',
    recipe: 'caddy',
    lineOf: (request) => caddyJson(request, { [caddyField]: request.server ?? null }),
  },
  {
    title: 'Caddy with a header',
    recipe: 'caddy',
    lineOf: (request) =>
      caddyJson(request, { resp_headers: { [caddyHeader]: request.server && [request.server] } }),
  },
  { title: 'AWS ALB', recipe: 'alb', lineOf: albText },
];

/** A second apart: a GET of 100 ms, a POST of 50 ms, a request that found no server, and one that the proxy answered. */
export function proxyLogOf(lineOf: LineOf, serviceOfPost = 'cart'): string {
  const requests = [
    { ms: 100, method: 'GET', status: 200, service: 'cart', server: '10.0.0.1:80' },
    { ms: 50, method: 'POST', status: 201, service: serviceOfPost, server: '10.0.0.2:80' },
    { ms: 0, method: 'GET', status: 503, service: 'cart' },
    { ms: 0, method: 'GET', status: 301, service: 'old' },
  ];
  return requests
    .map((each, second) => `${lineOf({ ...each, atMs: Date.UTC(2026, 2, 1, 10, 0, second) })}\n`)
    .join('');
}
