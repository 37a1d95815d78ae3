// Copies the run's own Node to hosts that have none.
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { Turns } from '../client/turns.ts';
import { cacheFolder, protectsEntries, temporaryFolder, temporaryPrefix } from './host-node.ts';

interface PackedNode {
  readonly gzipped: Buffer;
  /** Of the unpacked program, as is `sha256`. */
  readonly sizeBytes: number;
  readonly sha256: string;
}

/** What the hosts of a run share. */
export class NodeUploads {
  /** Hosts may share their home folder, so one at a time gets our Node. */
  readonly turns = new Turns();
  #packed: Promise<PackedNode> | undefined;

  /** Compresses Node at the first call. */
  packed(): Promise<PackedNode> {
    return (this.#packed ??= packOwnNode());
  }
}

async function packOwnNode(): Promise<PackedNode> {
  const program = await readFile(process.execPath);
  const gzipped = await promisify(gzip)(program, { level: 1 });
  return { gzipped, sizeBytes: program.length, sha256: hash('sha256', program) };
}

/** A folder of a host that may keep our Node. */
interface Destination {
  /** For messages. */
  readonly name: string;
  /** Its path, as a word of sh. */
  readonly folder: string;
  /** Shell code that creates it. */
  readonly create: string;
}

/** In order of preference. @param mark is random, so that no other account can have taken the name */
export function destinations(mark: string, tmpdir: string | undefined): readonly Destination[] {
  const parent = temporaryFolder(tmpdir);
  const folder = `${parent}/${temporaryPrefix}${mark}`;
  return [
    { name: 'its cache', folder: cacheFolder, create: `mkdir -p -m 700 ${cacheFolder}` },
    {
      name: tmpdir ?? 'its temporary folder',
      folder,
      create: `mkdir -p -m 700 ${parent} &&
        { ${protectsEntries(parent)} || { echo 'other accounts could replace it there; chmod +t prevents that'; false; }; } &&
        mkdir -m 700 ${folder}`,
    },
  ];
}

/**
 * The script answers `send`, reads the packed Node, and answers `stored`. In place of either answer it may say `failed` and why.
 * It reads all data even after a write error, such as a quota that `df` does not show, because sh would take the rest for commands.
 * The file gets its name once it has run and hashed itself.
 */
export function storeScript(mark: string, { folder, create }: Destination, node: PackedNode): string {
  const neededKib = Math.ceil(node.sizeBytes / 1_024);
  return `part=${folder}/part-${mark};
    prepare() {
      ${create} && touch "$part" && chmod 700 "$part" || return;
      if [ ! -x "$part" ]; then echo 'its file system forbids running programs: noexec'; return 1; fi;
      set -- $(df -Pk "$part" | tail -n 1);
      if [ "$2" -gt 0 ] && [ "$4" -lt ${neededKib} ]; then echo "less than ${Math.ceil(neededKib / 1_024)} MiB are free"; return 1; fi;
    };
    store() {
      head -c ${node.gzipped.length} | { gzip -d >"$part" || { cat >/dev/null; false; }; } || return;
      sum=$("$part" -p 'require("crypto").hash("sha256", fs.readFileSync(process.execPath))' </dev/null) || return;
      if [ "$sum" != ${node.sha256} ]; then echo its checksum is wrong; return 1; fi;
      mv -f "$part" ${folder}/node-${process.version}-${process.arch};
    };
    discard() { rm -f "$part"; rmdir ${folder}; } 2>/dev/null;
    trap discard EXIT; trap exit HUP PIPE TERM;
    if problem=$(prepare 2>&1) && echo "${mark} send" && problem=$(store 2>&1); then echo "${mark} stored";
    else discard; printf '%s failed %s\\n' ${mark} "$(printf '%s\\n' "$problem" | tail -n 1)"; fi`;
}

/** What the user can do when no destination has worked. */
export function uploadAdvice(): string {
  const needsLibraries = Object.entries(process.config.variables).some(
    ([name, value]) => name.startsWith('node_shared') && value === true,
  );
  return needsLibraries
    ? 'Our Node.js is dynamically linked, and its shared libraries cannot be copied; an official build from nodejs.org on this computer needs none'
    : '--tmpdir names another folder for it';
}
