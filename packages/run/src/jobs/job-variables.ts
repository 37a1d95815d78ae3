type Variables = Readonly<Record<string, string | undefined>>;

/** These describe a machine or a login, so a job gets those of its own machine. */
const ofMachine =
  /^(_|HOME|PATH|USER|LOGNAME|SHELL|SHLVL|(OLD)?PWD|TMPDIR|TE?MP|HOST(NAME)?|DISPLAY|CUDA_VISIBLE_DEVICES|(LD|XDG|SSH|SLURM|RSERPOOL)_\w+|PARALLEL_(SEQ|JOBSLOT))$/;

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
    for (const name of [...expanded, ...bare]) if (!ofMachine.test(name)) add(name);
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
