// `--here`: jobs run as GNU parallel runs them on this machine.
import { statSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { addressesOf, isLoopback } from '@rserpool/pool-engine';
import type { PoolUserOptions } from '@rserpool/pool';
import { withClientEnvironment } from '@rserpool/pool/internal';
import type { Transport } from '@rserpool/wire';
import type { JobRequest } from '../conversation.ts';
import { callerVariables } from '../engine/job-variables.ts';
import type { ElementSession } from './element-session.ts';

interface HereOptions {
  /** Every machine gets the caller's environment. Otherwise only the login `:` does. */
  readonly isForAll: boolean;
  /** Where those jobs run. Undefined: where the others do. */
  readonly folder: string | undefined;
  /** The run has started all its machines, and reaches them through ssh, a pipe or TLS. */
  readonly isPrivate: boolean;
  readonly client?: PoolUserOptions | undefined;
}

type Machine = Pick<ElementSession, 'isRsplib' | 'transport' | 'lacks'>;

/** Gives jobs the folder and the environment of the caller, at the machines that may have them. */
export class Here {
  /** What those jobs get on any machine. */
  readonly variables: Readonly<Record<string, string>>;
  readonly #options: HereOptions;
  readonly #hasTls: boolean;
  readonly #workdir: JobRequest['workdir'];
  readonly #ofThisMachine: Readonly<Record<string, string>>;

  constructor(options: HereOptions, exported = process.env) {
    const { credential, tlsFiles, tls } = withClientEnvironment(options.client ?? {});
    this.#options = options;
    this.#hasTls = (credential ?? tlsFiles ?? tls) !== undefined;
    this.#workdir = options.folder === undefined ? undefined : workdirAt(options.folder, exported['PWD']);
    this.variables = callerVariables(exported);
    this.#ofThisMachine = callerVariables(exported, true);
  }

  /** Why the machine must not have the jobs. */
  refusalOf(machine: Machine): string | undefined {
    if (!this.#isFor(machine)) return undefined;
    // It would add the variables to its own, or run without them.
    if (machine.isRsplib) return machine.lacks('--here');
    const { transport } = machine;
    const isEncrypted = this.#options.isPrivate || (this.#hasTls && transport.protocol === 'tcp');
    return isEncrypted || staysOnThisMachine(transport)
      ? undefined
      : '--here would send your whole environment over the network unencrypted; use -S or TLS, or --wd . with --var NAME';
  }

  adapt(request: JobRequest, machine: Machine): JobRequest {
    if (!this.#isFor(machine)) return request;
    const own = isOwnLogin(machine) ? this.#ofThisMachine : this.variables;
    const variables = { ...own, ...request.variables };
    const adapted = { ...request, variables, replacesVariables: true, sharesTmpdir: true };
    if (this.#workdir === undefined || request.workdir?.isMade === true) return adapted;
    // The files are at their places already.
    return {
      ...adapted,
      workdir: this.#workdir,
      files: [],
      layout: undefined,
      returns: [],
      patterns: undefined,
    };
  }

  #isFor(machine: Machine): boolean {
    return this.#options.isForAll || isOwnLogin(machine);
  }
}

/** A private pool has the login in place of an address. The name that a machine gives itself proves nothing. */
const isOwnLogin = ({ transport }: Machine): boolean => addressesOf(transport).join() === ':';

/** The shell's name for the folder may lead through a link, and jobs find it in `$PWD`. */
function workdirAt(folder: string, shellPath = ''): JobRequest['workdir'] {
  const [real, named] = [folder, shellPath].map((path) => statSync(path, { throwIfNoEntry: false }));
  const isSame = shellPath.startsWith('/') && named?.ino === real?.ino && named?.dev === real?.dev;
  return { path: isSame ? shellPath : folder, inode: real?.ino };
}

/** SCTP may use any address of an element, so all count. */
function staysOnThisMachine(transport: Transport): boolean {
  const addresses = addressesOf(transport);
  const isOwn = (address: string): boolean =>
    isLoopback(address) ||
    Object.values(networkInterfaces()).some((list) => list?.some((own) => own.address === address));
  return addresses.length > 0 && addresses.every(isOwn);
}
