// One order for the shell of a job: the machine's start-up file, then what the run has promised, then the command.
// Left alone, bash reads ~/.bashrc last in a login through ssh. So it gets a BASH_ENV that reads the file, and puts the promises back.
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuoted } from '../engine/command-template.ts';

type Variables = Readonly<Record<string, string>>;

/** Defines the `_rsp` variables. The script has no values, and neither has the command line: they can be secrets. */
const readSettings = `unset BASH_ENV; eval "unset RSERPOOL_START; $RSERPOOL_START"`;

/** The report gets a line with the name of each file before that is read, and an empty line at the end. See start-check.ts. */
const report = (word: string): string => `builtin printf '%s\\n' ${word} >>"$_rsp_report" || exit 126`;

/** The machine's EXIT trap must change neither a job's output nor its exit code. It may have to clean up, so it runs in a subshell. */
const containExitTrap = `eval "_rsp_trap=($(trap -p EXIT))"
[ -z "\${_rsp_trap[2]-}" ] || trap "(eval $(printf %q "\${_rsp_trap[2]}")) </dev/null >/dev/null 2>&1 || :" EXIT`;

/** Prints the names of the promised variables that are not in effect. PWD is one of them. */
const listChanges = `for _rsp in "\${_rsp_values[@]}"; do
_rsp_name=\${_rsp%%=*}; [ "$_rsp_name=\${!_rsp_name-}" = "$_rsp" ] || echo "$_rsp_name"
done
[ ! -r "$_rsp_last" ] || echo BASH_ENV`;

/** Creates a file and fails, in any shell. If bash has abandoned the machine's files, the file lists the variables that they have left changed. */
export const probeCommand = (path: string): string => `echo >${shellQuoted(path)}
eval "$_rsp_list_changes" >>${shellQuoted(path)}
exit 1`;

const readMachineFiles = `{
_rsp_list_changes=${shellQuoted(listChanges)}
_rsp_folder=$PWD _rsp_options=$SHELLOPTS _rsp_values=() _rsp_code=\${_rsp_functions:+$(declare -f $_rsp_functions)}
for _rsp in $_rsp_names; do _rsp_values+=(\${!_rsp+"$_rsp=\${!_rsp}"}); done
for _rsp in "\${_rsp_files[@]}"; do [ ! -r "$_rsp" ] || { ${report('"$_rsp"')}; . "$_rsp" || :; }; done
IFS=$' \\t\\n'
[ "$SHELLOPTS" = "$_rsp_options" ] || set +o \${SHELLOPTS//:/ +o } -o \${_rsp_options//:/ -o }
${containExitTrap}
_rsp_list_changes=
${report("''")}
} </dev/null >/dev/null 2>&1
[ "$PWD" = "$_rsp_folder" ] || builtin cd "$_rsp_folder" || exit 126
[ -z "$_rsp_code" ] || { unalias $_rsp_functions 2>/dev/null || :; eval "$_rsp_code"; export -f $_rsp_functions; }
export "\${_rsp_values[@]}"`;

/** Reads the BASH_ENV that the run has sent, as bash would: without a search in PATH, and, thanks to `builtin`, with a working `set -e`. */
const readSentFile = `case $_rsp_last in '~/'*) _rsp_last=~/\${_rsp_last#*/};; */*|'') ;; *) _rsp_last=./$_rsp_last;; esac
[ ! -r "$_rsp_last" ] || { ${report('"$_rsp_last"')}; builtin . "$_rsp_last" || :; }`;

/** One compound command, so that bash has parsed all of it before a start-up file can define aliases. */
const script = `{
${readSettings}
if [ -n "\${_rsp_files-}" ]; then ${readMachineFiles}; fi
${readSentFile}
{ ${report("''")}; unset "\${!_rsp@}"; } >/dev/null 2>&1
}
`;

/**
 * @param folder where the script is kept
 * @param reportPath where the script records its progress
 * @returns the variables with which bash has to start, beside the inherited ones
 */
export function withStartUp(
  promised: Variables,
  inherited: NodeJS.ProcessEnv,
  folder: string,
  reportPath: string,
): Variables {
  const [client, level, own] = ['SSH_CLIENT', 'SHLVL', 'BASH_ENV'].map(
    (key) => promised[key] ?? inherited[key],
  );
  const readsBashrc = client !== undefined && !(Number(level) >= 1);
  if (!readsBashrc && own === undefined) return promised;
  const path = join(folder, 'start-up');
  if (statSync(path, { throwIfNoEntry: false })?.size !== script.length) writeFileSync(path, script);
  const names = (pattern: RegExp): string =>
    shellQuoted(
      Object.keys(promised)
        .flatMap((name) => pattern.exec(name)?.[1] ?? [])
        .join(' '),
    );
  const expanded = `"${own?.replaceAll('"', '\\"') ?? ''}"`; // as bash treats BASH_ENV
  const [sentFile, inheritedFile] = 'BASH_ENV' in promised ? [expanded, ''] : ['', expanded];
  const settings = [
    own === undefined ? '' : `export BASH_ENV=${shellQuoted(own)}`,
    `_rsp_files=(${readsBashrc ? '/etc/bash.bashrc ~/.bashrc' : inheritedFile})`,
    `_rsp_last=${sentFile}`,
    `_rsp_report=${shellQuoted(reportPath)}`,
    `_rsp_names=${names(/^(?!(?:_|SHELLOPTS|BASHOPTS|E?UID|PPID)$)([A-Za-z_]\w*)$/)}`,
    `_rsp_functions=${names(/^BASH_FUNC_(.+)%%$/)}`,
  ];
  const start = { RSERPOOL_START: settings.join('\n'), BASH_ENV: path.replace(/[$`\\]/g, '\\$&') };
  // At a deeper level, neither this bash nor one that the job starts reads ~/.bashrc by itself.
  return { ...promised, ...start, ...(readsBashrc && { SHLVL: '1' }) };
}
