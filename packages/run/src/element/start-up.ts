// One order for the shell of a job: the machine's start-up file, then what the run has promised, then the command.
// Left alone, bash reads ~/.bashrc last in a login through ssh. So it gets a BASH_ENV that reads the file, and puts the promises back.
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuoted } from '../jobs/command-template.ts';

type Variables = Readonly<Record<string, string>>;

/** It has no values, and neither has the command line: they can be secrets. */
const script = `unset BASH_ENV; eval "unset RSERPOOL_START; $RSERPOOL_START"
_rsp_folder=$PWD _rsp_options=$SHELLOPTS _rsp_values=() _rsp_code=\${_rsp_functions:+$(declare -f $_rsp_functions)}
for _rsp in $_rsp_names; do _rsp_values+=(\${!_rsp+"$_rsp=\${!_rsp}"}); done
for _rsp in "\${_rsp_files[@]}"; do [ ! -r "$_rsp" ] || . "$_rsp" || :; done </dev/null >/dev/null 2>&1
IFS=$' \\t\\n'
[ "$SHELLOPTS" = "$_rsp_options" ] || set +o \${SHELLOPTS//:/ +o } -o \${_rsp_options//:/ -o }
[ "$PWD" = "$_rsp_folder" ] || builtin cd "$_rsp_folder" || exit 126
[ -z "$_rsp_code" ] || { unalias $_rsp_functions 2>/dev/null || :; eval "$_rsp_code"; export -f $_rsp_functions; }
export "\${_rsp_values[@]}"
[ ! -r "$_rsp_last" ] || . "$_rsp_last"
unset \${!_rsp*}
`;

/**
 * @param folder where the script is kept
 * @returns the variables with which bash has to start, beside the inherited ones
 */
export function withStartUp(promised: Variables, inherited: NodeJS.ProcessEnv, folder: string): Variables {
  const [client, level, own] = ['SSH_CLIENT', 'SHLVL', 'BASH_ENV'].map(
    (key) => promised[key] ?? inherited[key],
  );
  const readsBashrc = client !== undefined && !(Number(level) >= 1);
  if (!readsBashrc && (own === undefined || 'BASH_ENV' in promised)) return promised;
  const path = join(folder, 'start-up');
  if (statSync(path, { throwIfNoEntry: false })?.size !== script.length) writeFileSync(path, script);
  const names = (pattern: RegExp): string =>
    shellQuoted(
      Object.keys(promised)
        .flatMap((name) => pattern.exec(name)?.[1] ?? [])
        .join(' '),
    );
  const expanded = `"${own?.replaceAll('"', '\\"') ?? ''}"`; // as bash treats BASH_ENV
  const settings = [
    own === undefined ? '' : `export BASH_ENV=${shellQuoted(own)}`,
    `_rsp_files=(${readsBashrc ? '/etc/bash.bashrc ~/.bashrc' : expanded})`,
    `_rsp_last=${'BASH_ENV' in promised ? expanded : ''}`,
    `_rsp_names=${names(/^(?!(?:_|SHELLOPTS|BASHOPTS|E?UID|PPID)$)([A-Za-z_]\w*)$/)}`,
    `_rsp_functions=${names(/^BASH_FUNC_(.+)%%$/)}`,
  ];
  const start = { RSERPOOL_START: settings.join('\n'), BASH_ENV: path.replace(/[$`\\]/g, '\\$&') };
  // At a deeper level, neither this bash nor one that the job starts reads ~/.bashrc by itself.
  return { ...promised, ...start, ...(readsBashrc && { SHLVL: '1' }) };
}
