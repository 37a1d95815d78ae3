type Variables = Readonly<Record<string, string | undefined>>;

/** A command that names one of these gets that of its own machine. */
const leftToMachine =
  /^(_|HOME|PATH|USER|LOGNAME|SHELL|SHLVL|(OLD)?PWD|TMPDIR|TE?MP|HOST(NAME)?|DISPLAY|CUDA_VISIBLE_DEVICES|(LD|XDG|SSH|SLURM|RSERPOOL)_\w+|PARALLEL_(SEQ|JOBSLOT))$/;

/** The shell and the element set these for each job, and the options of this program can hold its keys. */
const ofProcess = /^(_|SHLVL|(OLD)?PWD|RSERPOOL_\w+|PARALLEL_(SEQ|JOBSLOT))$/;

/** These describe a machine, a login on it, or what a batch system has given that. */
const ofMachine =
  /^(HOME|USER|LOGNAME|SHELL|MAIL|TMPDIR|TE?MP|HOST(NAME)?|(WAYLAND_)?DISPLAY|XAUTHORITY|KRB5CCNAME|NOTIFY_SOCKET|INVOCATION_ID|JOURNAL_STREAM|(CUDA|ROCR|HIP)_VISIBLE_DEVICES|XDG_(RUNTIME_DIR|SESSION_\w+|SEAT\w*|VTNR)|(SSH|DBUS|SUDO|SYSTEMD|SLURMD?|PBS|LSB|SGE)_\w+)$/;

function variablesWhere(
  exported: Variables,
  isWanted: (name: string) => boolean,
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(exported).flatMap(([name, value]) =>
      value !== undefined && isWanted(name) ? [[name, value]] : [],
    ),
  );
}

/** What `--here` sends. @param isSameLogin the jobs run in the login of the caller */
export const callerVariables = (exported: Variables, isSameLogin = false): Readonly<Record<string, string>> =>
  variablesWhere(exported, (name) => !ofProcess.test(name) && (isSameLogin || !ofMachine.test(name)));

/** What a machine adds to {@link callerVariables}. */
export const machineVariables = (exported: Variables): Readonly<Record<string, string>> =>
  variablesWhere(exported, (name) => ofProcess.test(name) || ofMachine.test(name));

/** How bash exports a function. */
const functionKey = (name: string): string => `BASH_FUNC_${name}%%`;

export const isExported = (name: string, exported: Variables): boolean =>
  Object.hasOwn(exported, name) || Object.hasOwn(exported, functionKey(name));

/**
 * The exported variables and functions that a command names, and those that these functions name. Others stay here: they may be secrets.
 * @param wanted further ones: `NAME`, or `NAME=value`
 * @throws Error if one of those is not exported
 */
export function variablesFor(
  command: string,
  wanted: readonly string[],
  exported: Variables,
): Readonly<Record<string, string>> {
  const variables = new Map<string, string>();
  const add = (key: string): void => {
    const value = exported[key];
    if (typeof value !== 'string' || variables.has(key)) return;
    variables.set(key, value);
    if (key.endsWith('%%')) search(value);
  };
  const search = (code: string): void => {
    for (const [word] of code.matchAll(/[\w:.-]+/g)) add(functionKey(word));
    const expanded = Array.from(code.matchAll(/\$(?:\{[#!]?)?(\w+)/g), ([, name = '']) => name);
    // Arithmetic needs no dollar sign, nor do programs that look at their environment.
    const bare =
      code
        .match(/\(\(.*\)\)|(printenv|\$ENV|ENVIRON|environ(\.get)?|getenv|process\.env)\W+\w+/g)
        ?.join(' ')
        .match(/\w+/g) ?? [];
    for (const name of [...expanded, ...bare]) if (!leftToMachine.test(name)) add(name);
  };
  search(command);
  for (const text of wanted) {
    const [name = '', ...value] = text.split('=');
    if (name !== '' && value.length > 0) variables.set(name, value.join('='));
    else if (isExported(name, exported)) [name, functionKey(name)].forEach(add);
    else throw new Error(`--var: expected NAME=value, or an exported variable or function, got '${text}'`);
  }
  return Object.fromEntries(variables);
}
