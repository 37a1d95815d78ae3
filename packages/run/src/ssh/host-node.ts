// Lines of sh that find Node on a host, or put ours there. Each answers with a mark and a word.
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { homedir, machine, type } from 'node:os';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { shellQuoted } from '../jobs/command-template.ts';

const leastNode = { name: '20.19', pattern: '*v20.19.*|*v20.[2-9]?.*|*v2[1-9].*|*v[3-9]?.*' };
const cache = '"${XDG_CACHE_HOME:-$HOME/.cache}"/rserpool';
const word = (path: string): string =>
  path.startsWith('~/') ? `~/${shellQuoted(path.slice(2))}` : shellQuoted(path);

const usualPlaces = (): readonly string[] => [
  'node nodejs',
  // Our own path, unless it could belong to another account there.
  word(process.execPath.replace(`${homedir()}/`, '~/').replace(/^(\/var)?\/(tmp|home|dev)\/.*/, '')),
  '"${NVM_DIR:-$HOME/.nvm}"/versions/node/*/bin/node',
  ...['~/*conda*', '~/.conda', '~/*mamba*', '~/miniforge*', '/opt/conda'].map(
    (root) => `${root}/bin/node ${root}/envs/*/bin/node`,
  ),
  `${cache}/node-v*`,
];

/** Runs `code` in the first Node that is new enough, or answers `lacks`, with the system and the version of an old one. */
export const findScript = (mark: string, path: string | undefined, code: string): string =>
  `old=; for node in ${path === undefined ? usualPlaces().join(' ') : word(path)}; do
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

/** The script answers `send`, reads `packed`, and answers `stored` or exits. The file gets its name once it has run and hashed itself. */
export async function ownNode(mark: string): Promise<{ readonly packed: Buffer; readonly script: string }> {
  const program = await readFile(process.execPath);
  const packed = await promisify(gzip)(program, { level: 1 });
  const script = `part=${cache}/part-${mark}; trap 'rm -f "$part"' EXIT; trap exit HUP PIPE TERM;
    mkdir -p -m 700 ${cache} && echo "${mark} send" && head -c ${packed.length} | gzip -d >"$part" && chmod 700 "$part" &&
    sum=$("$part" -p 'require("crypto").hash("sha256", fs.readFileSync(process.execPath))' </dev/null) &&
    { [ "$sum" = ${hash('sha256', program)} ] || ! echo its checksum is wrong >&2; } &&
    mv -f "$part" ${cache}/node-${process.version}-${process.arch} || exit; echo "${mark} stored"`;
  return { packed, script };
}
