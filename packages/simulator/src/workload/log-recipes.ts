// The logs that `--log-format` knows by name. The fields of a text log get the names that its proxy uses in JSON.
import { wishesOf } from './csv-columns.ts';
import { clientClosedRequest, fieldFormat, jsonFieldsOf, noDuration, rejectJsonArray } from './field-log.ts';
import type { DetailsOf, Fields } from './field-log.ts';
import { type LogFormat, logsPage } from './recording.ts';

interface Recipe {
  /** The value of `--log-format`. */
  readonly name: string;
  readonly proxy: string;
  /** Recognises a line of this proxy, even one that the recipe cannot read. */
  readonly signature: RegExp;
  /** Completes "The log needs …". */
  readonly needs: string;
  /** As for `--column`. */
  readonly columns: readonly string[];
  readonly fieldsOf: (text: string) => Fields;
  /** Required, because proxies give the same status different meanings. */
  readonly detailsOf: DetailsOf;
}

const clientLeft = { outcome: 'client-left' } as const;

const spaced = (...parts: RegExp[]): RegExp => new RegExp(parts.map(({ source }) => source).join(' '));

const envoyStart =
  /\[(?<start_time>\d{4}-[\d-]+T[\d:.]+Z)\] "(?<method>\S+) (?<path>\S+) \S+" (?<response_code>\d+) \S+/;
/** Bytes received and sent, two durations, and headers. Envoy does not escape quotes in a user agent. */
const envoyEnd =
  /\d+ \d+ (?<duration>\d+) (?<upstream_service_time>\d+|-) ".*" "(?<authority>[^"]*)" "(?<upstream_host>-|[^"]*[:/][^"]*)"/;
/** Envoy rounds both durations down, so they can differ by this much without a slow body. */
const envoyRoundingMs = 1;
const envoyLine = new RegExp(String.raw`${spaced(envoyStart, envoyEnd).source}\s*$`);
/** Istio adds three fields about failures, and the cluster. */
const istioLine = spaced(envoyStart, /\S+ \S+ "[^"]*"/, envoyEnd, /(?<upstream_cluster>[^\s"]+) /);

/** The duration keeps its unit, since JSON has nanoseconds instead. */
const traefikLine = spaced(
  /\[(?<StartUTC>\d\d\/\w{3}\/[\d:]+ \S{5})\] "(?<RequestMethod>\S+) (?<RequestPath>\S+) \S+" (?<DownstreamStatus>\d+|-) \S+/,
  /".*" \d+ "(?<RouterName>[^"]*)" "(?<ServiceAddr>[^"]*)" (?<Duration>\d+ms)\s*$/,
);

/** AWS appends new fields from time to time, so the end is open. */
const albLine = spaced(
  /(?<time>\d{4}-[\d-]+T[\d:.]+Z) app\/\S+ \S+ (?<target>\S+)/,
  /\S+ (?<target_processing_time>-1|[\d.]+) \S+ (?<elb_status_code>\d+|-) \S+ \d+ \d+/,
  /"(?<method>[^\s"]+) (?<url>[^\s"]*).*?" \S+ \S+ (?:-|arn:\S+:(?<target_group_arn>\S+))/,
  /"[^"]*"(?: "[^"]*" "[^"]*" \S+ (?<request_creation_time>\S+Z))?/,
);

function envoyFieldsOf(text: string): Fields {
  const fields: Fields = (envoyLine.exec(text) ?? istioLine.exec(text))?.groups ?? jsonFieldsOf(text);
  if (/"method" ?: ?null/.test(text)) fields['method'] ??= '-'; // the text formats' mark for a missing value
  return fields;
}

/** Envoy writes 0 if no response has begun. Its TCP proxy, which Istio logs into the same file, has neither a status nor a method. */
const envoyDetailsOf: DetailsOf = (status, fields) => {
  if (status === 0 && fields['method'] === '-') return { idleKind: 'TCP connections' };
  if (status === 0 || status === clientClosedRequest) return clientLeft;
  const serverMs = parseInt(fields['upstream_service_time'] ?? '');
  return serverMs >= 0 ? { serverMs: serverMs + envoyRoundingMs } : {};
};

function albFieldsOf(text: string): Fields {
  const fields: Fields = { ...albLine.exec(text)?.groups };
  // Without a duration, the end does not tell when a request arrived. A timeout is logged a minute later.
  if (fields['target_processing_time'] === noDuration)
    fields['time'] = fields['request_creation_time'] ?? fields['time'];
  return fields;
}

const albClientClosed = 460;
/** Without a target, other errors are ALB's own, such as 561 for a failed login and 500 for a failure of its firewall. */
const albNoTargetStatuses = new Set([502, 503, 504]);

const albDetailsOf: DetailsOf = (status, fields) => {
  if (fields['target'] === '-' && !albNoTargetStatuses.has(status)) return 'local';
  return [0, albClientClosed, clientClosedRequest].includes(status) ? clientLeft : {};
};

function caddyFieldsOf(text: string): Fields {
  const fields = jsonFieldsOf(text);
  // The error log repeats each failed request, with the same fields.
  if (fields['logger']?.startsWith('http.log.access') === false) return {};
  fields['upstream'] ??= fields['resp_headers.X-Upstream.0'];
  return fields;
}

/**
 * Caddy logs the last status that it has sent. If the client has left, that is 0 or an interim status such as 103; some versions write 499.
 * Caddy 2.6 logs a WebSocket with 0 too, but with the response's Upgrade header.
 */
const caddyDetailsOf: DetailsOf = (status, fields) => {
  if (status === 0 && fields['resp_headers.Upgrade.0'] !== undefined) return { idleKind: 'WebSockets' };
  if (/^text\/event-stream/i.test(fields['resp_headers.Content-Type.0'] ?? ''))
    return { idleKind: 'event streams' };
  const isUnanswered = status < 200 && status !== 101;
  return isUnanswered || status === clientClosedRequest ? clientLeft : {};
};

function traefikFieldsOf(text: string): Fields {
  const fields: Fields = traefikLine.exec(text)?.groups ?? jsonFieldsOf(text);
  fields['StartUTC'] ??= fields['StartLocal']; // dropping StartUTC is how Traefik is told to log local times
  return fields;
}

/** The 101 of an upgrade bypasses Traefik's record of the status, which stays 0. For a client that has left, it writes 499. */
const traefikDetailsOf: DetailsOf = (status) => {
  if (status === 0) return { idleKind: 'WebSockets' };
  return status === clientClosedRequest ? clientLeft : {};
};

const recipes: readonly Recipe[] = [
  {
    name: 'envoy',
    proxy: 'Envoy',
    signature: new RegExp(
      `${envoyStart.source}|"upstream_cluster" ?:|^(?=.*"response_code" ?:).*"upstream_host"`,
    ),
    needs:
      'the default format of Envoy or Istio, or JSON with start_time, duration, upstream_host and response_code',
    columns: ['arrival=start_time', 'duration=duration:ms', 'server=upstream_host', 'status=response_code'],
    fieldsOf: envoyFieldsOf,
    detailsOf: envoyDetailsOf,
  },
  {
    name: 'traefik',
    proxy: 'Traefik',
    signature: new RegExp(`${traefikLine.source}|"DownstreamStatus" ?:`),
    needs:
      'the fields StartUTC, Duration, ServiceAddr and DownstreamStatus, preferably from --accesslog.format=json',
    columns: ['arrival=StartUTC', 'duration=Duration:ns', 'server=ServiceAddr', 'status=DownstreamStatus'],
    fieldsOf: traefikFieldsOf,
    detailsOf: traefikDetailsOf,
  },
  {
    name: 'caddy',
    proxy: 'Caddy',
    signature: /http\.log\.access|"resp_headers" ?:/,
    needs: '"format json" and, to name the servers, "log_append upstream {upstream_hostport}"',
    columns: ['end=ts:s', 'duration=duration:s', 'server=upstream', 'status=status'],
    fieldsOf: caddyFieldsOf,
    detailsOf: caddyDetailsOf,
  },
  {
    name: 'alb',
    proxy: 'AWS ALB',
    signature: /T[\d:.]+Z app\/\S+ \S+:\d+ /,
    needs: 'the lines as AWS writes them, with targets that are not Lambda functions',
    columns: ['end=time', 'duration=target_processing_time:s', 'server=target', 'status=elb_status_code'],
    fieldsOf: albFieldsOf,
    detailsOf: albDetailsOf,
  },
];

export const recipeNames = recipes.map(({ name }) => name).join(', ');

/**
 * @param sample the first lines of the log
 * @param given values of `--column`, which replace the recipe's
 * @returns undefined if no recipe has this name
 * @throws Error
 */
export function recipeFormat(
  name: string,
  sample: readonly string[],
  given: readonly string[],
): LogFormat | undefined {
  const recipe = recipes.find((each) => each.name === name);
  if (recipe === undefined) return undefined;
  rejectJsonArray(sample);
  const required = [...wishesOf(recipe.columns).values()].map((column) => column.name);
  const names = new Set([...required, ...sample.flatMap((text) => Object.keys(recipe.fieldsOf(text)))]);
  const format = fieldFormat([...names], [...recipe.columns, ...given], recipe.fieldsOf, recipe.detailsOf);
  if (format === undefined) throw new Error(`--column: the log lacks a field of ${given.join(', ')}`);
  return {
    ...format,
    title: () => `the log of ${recipe.proxy}`,
    advice: `The log needs ${recipe.needs} (${logsPage})`,
  };
}

/** Names the recipe for a log that could not be read, unless that recipe has been tried. */
export function recipeAdvice(sample: readonly string[], tried: string | undefined): string | undefined {
  const recipe = recipes.find(({ signature }) => sample.some((text) => signature.test(text)));
  if (recipe === undefined || recipe.name === tried) return undefined;
  return `this looks like the log of ${recipe.proxy}: give --log-format ${recipe.name} (${logsPage})`;
}
