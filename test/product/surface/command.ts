import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freePorts } from '@rserpool/testkit';
import type { buildProgram } from '../../../packages/cli/src/program/program.ts';
import type { Entry } from './report.ts';

type Command = Awaited<ReturnType<typeof buildProgram>>;

/** Commands, flags, environment variables, routes and metrics of a built work tree. */
export async function commandSurface(root: string): Promise<Entry[]> {
  const file = pathToFileURL(join(root, 'packages/cli/src/program/program.ts'));
  const built = (await import(file.href)) as { buildProgram: typeof buildProgram };
  const commands = entriesOf(await built.buildProgram(() => undefined), 'command rserpool');
  const source = sourceOf(root);
  const texts = (pattern: RegExp): string[] => [...new Set(source.match(pattern))];
  return [
    ...commands,
    // Besides these, each flag has a variable and a key in configuration files, named after it.
    ...texts(/(?<=')RSERPOOL_[A-Z_]+(?=')|\bRSERPOOL_[A-Z_]+(?=: )/g).map((name): Entry => [
      'environment',
      name,
    ]),
    ...texts(/(?<=['`])(rpc|rserpool)\.[\w.${}]+(?=['`])/g).map((name): Entry => ['opentelemetry', name]),
    ...(await httpSurface(root, texts(/(?<=')\/[a-z]+(?=')/g))),
  ];
}

/** Hidden commands and flags count, since they are accepted. */
function entriesOf(command: Command, owner: string): Entry[] {
  const flags = command.options.flatMap(
    ({ short, long = '', required, optional, argChoices = [], description }) => [
      ...(short === undefined ? [] : [short]),
      ...(required ? [] : [long]),
      ...(required || optional ? [`${long}=`] : []),
      ...argChoices.map((choice) => `${long}=${choice}`),
      ...(/(?<=\(default: )\S+(?=\)$)/.exec(description) ?? []).map((value) => `${long}:${value}`),
    ],
  );
  const operands = command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices);
  return [
    ...[...flags, ...operands].map((name): Entry => [owner, name]),
    ...command.commands.flatMap((inner) =>
      [inner.name(), ...inner.aliases()].flatMap((name): Entry[] => [
        [owner, name],
        ...entriesOf(inner, `${owner} ${name}`),
      ]),
    ),
  ];
}

function sourceOf(root: string): string {
  return readdirSync(join(root, 'packages'))
    .map((name) => join(root, 'packages', name, 'src'))
    .filter(existsSync)
    .flatMap((folder) =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
    )
    .filter((path) => path.endsWith('.ts'))
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n');
}

/** The routes of `rserpool gateway`, whose source names them only in parts. */
const apiPaths = ['pools', 'prometheus', 'pools/POOL/servers', 'pools/POOL/select', 'pools/POOL/prometheus'];

/** Starts the services, and asks each for its metrics and for every path that the source names. */
async function httpSurface(root: string, paths: readonly string[]): Promise<Entry[]> {
  const ports = [...(await freePorts(11))];
  const freeAddress = (): string => `127.0.0.1:${ports.pop()}`;
  const [asap, api] = [freeAddress(), freeAddress()];
  const services = Object.entries({
    registrar: `--asap ${asap} --enrp 127.0.0.1:0 --http`,
    'sara dispatcher': `--registrar ${asap} --address ${freeAddress()} --http`,
    register: `POOL tcp:${api} --registrar ${asap} --metrics`,
    proxy: `POOL --listen ${freeAddress()} --registrar ${asap} --metrics`,
    dns: `POOL --listen ${freeAddress()} --registrar ${asap} --metrics`,
    gateway: `POOL --listen ${api} --registrar ${asap} --metrics`,
  });
  const entries: Entry[] = [];
  const children = [];
  try {
    for (const [name, options] of services) {
      const http = freeAddress();
      const line = `${name} ${options} ${http} --log-level error`.split(' ');
      children.push(
        spawn(process.execPath, [join(root, 'packages/cli/bin/rserpool.js'), ...line], {
          stdio: ['ignore', 'ignore', 'inherit'],
        }),
      );
      for (const metric of (await metricsAt(http)).match(/(?<=^# TYPE )rserpool\w+/gm) ?? [])
        entries.push([`metrics of ${name}`, metric]);
      for (const path of paths) if (await isRoute(http, path)) entries.push([`routes of ${name}`, path]);
    }
    for (const path of apiPaths.map((each) => `/v1/${each}`))
      if (await isRoute(api, path)) entries.push(['routes of gateway', path]);
    return entries;
  } finally {
    for (const child of children) child.kill('SIGKILL');
  }
}

async function isRoute(address: string, path: string): Promise<boolean> {
  const response = await fetch(`http://${address}${path}`);
  await response.body?.cancel();
  return response.status !== 404 && response.status !== 405;
}

/** Waits up to a minute for the service to listen. */
async function metricsAt(address: string): Promise<string> {
  const signal = AbortSignal.timeout(60_000);
  for (;;) {
    const response = await fetch(`http://${address}/metrics`, { signal }).catch(() => undefined);
    if (response !== undefined) return await response.text();
    if (signal.aborted) throw new Error(`no metrics at ${address}`);
    await sleep(100);
  }
}
