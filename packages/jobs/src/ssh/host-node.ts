// Lines of sh that find Node on a host. They answer with a mark and a word.
import { homedir, machine, type } from 'node:os';
import { shellQuoted } from '../engine/command-template.ts';

const leastNode = {
  name: '26.15.1',
  pattern: '*v26.15.[1-9]*|*v26.1[6-9].*|*v26.[2-9]?.*|*v2[7-9].*|*v[3-9]?.*|*v[1-9]??.*',
};
export const cacheFolder = '"${XDG_CACHE_HOME:-$HOME/.cache}"/rserpool';
const word = (path: string): string =>
  path.startsWith('~/') ? `~/${shellQuoted(path.slice(2))}` : shellQuoted(path);

/** Of the folders that keep our Node where the cache cannot. */
export const temporaryPrefix = 'node-for-';

/** The absolute path of `--tmpdir`, or of the host's default, as a word of sh. */
export function temporaryFolder(tmpdir = ''): string {
  if (tmpdir === '') return '"${TMPDIR:-/tmp}"';
  if (tmpdir === '~') return '~';
  return /^~?\//.test(tmpdir) ? word(tmpdir) : `"$PWD"/${word(tmpdir)}`;
}

/** A condition of sh: the folder's mode lets no other account replace our entries. */
export const protectsEntries = (folder: string): string =>
  `[ -n "$(find ${folder}/. -prune '(' -perm -1000 -o ! -perm -020 ! -perm -002 ')')" ]`;

/** Sets "$@" to our copies in the temporary folder. Other accounts may write there, so only folders that they cannot change count. */
const listTemporaryCopies = (tmpdir: string | undefined): string =>
  `set --; for folder in ${temporaryFolder(tmpdir)}/${temporaryPrefix}*; do
    [ -d "$folder" ] && [ -n "$(find "$folder" -prune -type d -user "$(id -u)" ! -perm -020 ! -perm -002)" ] &&
    ${protectsEntries(temporaryFolder(tmpdir))} && set -- "$@" "$folder"/node-v*;
  done`;

const usualPlaces = (): readonly string[] => [
  'node nodejs',
  // Our own path, unless it could belong to another account there.
  word(process.execPath.replace(`${homedir()}/`, '~/').replace(/^(\/var)?\/(tmp|home|dev)\/.*/, '')),
  '"${NVM_DIR:-$HOME/.nvm}"/versions/node/*/bin/node',
  ...['~/*conda*', '~/.conda', '~/*mamba*', '~/miniforge*', '/opt/conda'].map(
    (root) => `${root}/bin/node ${root}/envs/*/bin/node`,
  ),
  `${cacheFolder}/node-v*`,
];

/** Runs `code` in the first Node that is new enough, or answers `lacks`, with the system and the version of an old one. */
export const findScript = (
  mark: string,
  path: string | undefined,
  tmpdir: string | undefined,
  code: string,
): string =>
  `${listTemporaryCopies(tmpdir)};
  old=; for node in ${path === undefined ? `${usualPlaces().join(' ')} "$@"` : word(path)}; do
    version=$("$node" --version </dev/null 2>/dev/null) || continue; export RSERPOOL_WORKER_NODE="$node";
    case $version in ${leastNode.pattern}) exec "$node" -e '${code}' rserpool-worker;; esac; old=\${old:-$version};
  done; echo "${mark} lacks $(uname -sm):$old"`;

export const isOurSystem = (answer: string): boolean => answer.startsWith(`lacks ${type()} ${machine()}:`);

export function lackOfNode(answer: string, path: string | undefined, more = ''): string {
  const old = /v\d+\.\d+\.\d+/.exec(answer)?.[0];
  const where = path === undefined ? 'in the PATH of ssh commands' : `at ${path}`;
  const lack = old === undefined ? `no Node.js that runs ${where}` : `Node.js ${old}, which is too old`;
  return `has ${lack}${more}. Install Node.js ${leastNode.name} or later there, or give its path with --ssh-node`;
}
