// The processes of a pool that is upgraded while it runs.
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { expect } from 'vitest';
import { current, project } from './project.ts';

export type Version = typeof current;

export const today: Version = current;
export const released: Version = await builtRelease(lastRelease);

export const rserpool = (version: Version, ...args: readonly string[]): CliProcess =>
  new CliProcess(args, { program: version.command });

/** Processes of one kind, of which only one at a time is missing. */
export class Group {
  readonly #size: number;
  readonly #start: (version: Version, index: number) => CliProcess;
  readonly #processes: CliProcess[] = [];

  constructor(size: number, start: (version: Version, index: number) => CliProcess) {
    this.#size = size;
    this.#start = start;
  }

  /** Replaces one after the other: the second is killed, and the others leave in order. */
  async rollTo(version: Version, beforeStop?: (leaving: CliProcess) => Promise<void>): Promise<void> {
    for (let index = 0; index < this.#size; index++) {
      const leaving = this.#processes[index];
      if (leaving) await beforeStop?.(leaving);
      leaving?.kill(index === 1 ? 'SIGKILL' : 'SIGTERM');
      await leaving?.end();
      const started = this.#start(version, index);
      this.#processes[index] = started;
      await started.event('ready');
    }
  }
}

export async function registrarPair(
  options: readonly string[],
): Promise<{ registrars: Group; asap: string[]; flags: string[] }> {
  const addresses = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const [asap, enrp] = [addresses.slice(0, 2), addresses.slice(2)];
  let isFirst = true;
  const registrars = new Group(2, (version, index) => {
    const peer = isFirst ? [] : ['--peer', enrp[1 - index] ?? '']; // the first would wait for it
    isFirst = false;
    const at = ['--asap', asap[index] ?? '', '--enrp', enrp[index] ?? ''];
    return rserpool(version, 'registrar', '--json', ...at, ...peer, ...options);
  });
  return { registrars, asap, flags: asap.flatMap((address) => ['--registrar', address]) };
}

/** The flags and the variables that secure the processes of an identity. */
type Security = (identity: string) => { flags: string[]; variables: string[] };

/** @param transport undefined for the default */
export function stateKeyOnly(transport?: string): Security {
  const key = `RSERPOOL_KEY=${'5e'.repeat(32)}`;
  if (transport === undefined) return () => ({ flags: [], variables: [key] });
  return () => ({ flags: ['--transport', transport], variables: [key, `RSERPOOL_TRANSPORT=${transport}`] });
}

export async function credentialsOf(version: Version): Promise<Security> {
  const keys = join(project(version, 'counter'), 'keys');
  expect(await rserpool(version, 'keys', keys).end()).toMatchObject({ code: 0 });
  return (identity) => ({
    flags: ['--credential', join(keys, identity)],
    variables: [`RSERPOOL_CREDENTIAL=${join(keys, identity)}`],
  });
}
