import { existsSync, readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { decodeText, readTextSync, splitLines, TextEncodingError } from '@rserpool/runtime/text';
import { printable } from '@rserpool/wire';
import { wrongInput } from '../errors.ts';

/** A machine, as GNU parallel's `--sshlogin` names it: `[cpus/][ssh command ][user@]host[:port]`, or `[cpus/]:` for this one. */
export interface Login {
  /** The login without its CPUs. Logs and tags call the machine so. */
  readonly name: string;
  /** Instead of those that the machine has. */
  readonly cpus?: number | undefined;
  /** Shell code, instead of `ssh`. */
  readonly command?: string | undefined;
  /** What follows the command. No shell sees anything special in them. */
  readonly words: readonly string[];
}

export const isThisMachine = ({ name }: Login): boolean => name === ':';

/**
 * @param lists as after `-S`: logins between commas or line ends; `..` and `-` stand for files
 * @param files as after `--sshloginfile`
 * @returns each machine once
 * @throws RSerPoolError invalid-argument
 */
export function readLogins(lists: readonly string[], files: readonly string[]): readonly Login[] {
  const logins = [
    ...lists
      .flatMap(split)
      .flatMap((text) => (['..', '-'].includes(text) ? inFile(text) : parse(text, '-S'))),
    ...files.flatMap(inFile),
  ];
  if (logins.length === 0) throw wrongInput(`${files[0] ?? '-S'}: expected at least one login`);
  const byName = new Map<string, Login>();
  for (const login of logins)
    byName.set(login.name, { ...login, cpus: login.cpus ?? byName.get(login.name)?.cpus });
  return [...byName.values()];
}

/** `,,` and `\,` are commas inside a login, as in `ssh -J one,,two host`. */
function split(list: string): readonly string[] {
  return (list.match(/(?:,,|\\,|[^,\n])+/g) ?? [])
    .map((text) => text.replaceAll(/,,|\\,/g, ',').trim())
    .filter((text) => text !== '');
}

function inFile(name: string): readonly Login[] {
  let content: string;
  try {
    content = name === '-' ? decodeText(readFileSync(0), 'standard input') : readTextSync(pathOf(name));
  } catch (thrown) {
    if (thrown instanceof TextEncodingError) throw wrongInput(thrown);
    throw wrongInput(`cannot read logins from ${name}: ${messageOf(thrown)}`);
  }
  return splitLines(content).flatMap((line, index) =>
    split(line.replace(/(^|\s)#.*/, '')).map((text) => parse(text, `${name}, line ${index + 1}`)),
  );
}

/** Where GNU parallel looks. */
function pathOf(name: string): string {
  if (name === '.') return '/etc/parallel/sshloginfile';
  if (name !== '..' && existsSync(name)) return name;
  const { PARALLEL_HOME, XDG_CONFIG_HOME = join(homedir(), '.config') } = process.env;
  const paths = [PARALLEL_HOME ?? [], join(XDG_CONFIG_HOME, 'parallel'), join(homedir(), '.parallel')]
    .flat()
    .map((folder) => join(folder, name === '..' ? 'sshloginfile' : name));
  return paths.find((path) => existsSync(path)) ?? (name === '..' ? (paths.at(-1) ?? name) : name);
}

/** @param where for errors */
function parse(text: string, where: string): Login {
  const wrong = (why: string): Error => wrongInput(`${where}: ${why}`);
  const [, cpus, command, target = ''] = /^(?:(\d+)\/)?(?:(.*\S) +)?(.*)$/s.exec(text) ?? [];
  const [, user, place = ''] = /^(?:(.+)@)?(.*)$/s.exec(target) ?? [];
  if (user?.includes(':') === true) throw wrong('passwords in logins are not supported; use a key');
  const got = `got '${printable(text)}'`;
  if (text.startsWith('@')) throw wrong(`host groups are not supported, ${got}`);
  if (Number(cpus) === 0) throw wrong(`expected at least 1 CPU before the slash, ${got}`);
  const login = { cpus: cpus === undefined ? undefined : Number(cpus), command };
  if (target === ':' && command === undefined) return { ...login, name: ':', words: [] };
  const [, bracketed, plain = bracketed, port] = isIPv6(place)
    ? [place, place]
    : (/^(?:\[([\da-f:.]+:[\da-f:.]+)\]|(\w[\w.-]*))(?::(\w+))?$/i.exec(place) ?? []);
  if (plain === undefined || !/^\w[\w.@+-]*$/.test(user ?? 'none'))
    throw wrong(`expected a login such as host, user@host:22, 4/host, 'ssh -p 22 host' or :, ${got}`);
  // Some lists of hosts have their slots in a second column. To ssh, a number is an address.
  if (/^\d+$/.test(plain)) throw wrong(`the host comes last, and CPUs first, as in 4/host; ${got}`);
  return {
    ...login,
    name: command === undefined ? target : `${command} ${target}`,
    words: [...(port === undefined ? [] : ['-p', port]), ...(user === undefined ? [] : ['-l', user]), plain],
  };
}
