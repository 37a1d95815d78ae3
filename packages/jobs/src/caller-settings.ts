// Variables that programs read by themselves, so that no command names them, and `variablesFor` does not send them.
import { hash } from 'node:crypto';
import { posix } from 'node:path';

const wellKnown =
  /^(PATH|((DY)?LD_LIBRARY_|LIBRARY_|PKG_CONFIG_|NODE_|GEM_|PYTHON|CLASS|MATLAB|GO|C)PATH|LD_PRELOAD|(OMP|MKL|OPENBLAS)_\w+|\w+_NUM_THREADS|LANG|LC_(ALL|COLLATE|CTYPE|NUMERIC|TIME)|TZ|VIRTUAL_ENV|CONDA_PREFIX|LOADEDMODULES|PYTHONHASHSEED|JAVA_HOME|PERL5LIB|R_LIBS\w*|JULIA_(PROJECT|\w+_PATH)|CUDA_VISIBLE_DEVICES)$/;

/** Folders of PATH that every login has, or that npx adds. */
const usualFolder = /^((\/usr(\/local)?|\/snap)?\/(s?bin|games)|.*\/(node_modules\/\.bin|node-gyp-bin)|)$/;

/** For each well-known setting that a process has, a digest of its value: enough to tell whether another one has the same. */
export function settingDigests(variables: NodeJS.ProcessEnv): Readonly<Record<string, string>> {
  const digests = Object.entries(variables).flatMap(([name, value = '']) => {
    const own = name === 'PATH' ? ownFolders(value) : value;
    return wellKnown.test(name) && own !== '' ? [[name, hash('sha256', own).slice(0, 8)] as const] : [];
  });
  return Object.fromEntries(digests);
}

const ownFolders = (path: string): string =>
  [...new Set(path.split(posix.delimiter))].filter((folder) => !usualFolder.test(folder)).join();

/**
 * @param caller as `machine`, from {@link settingDigests}
 * @param sent the variables that the job gets
 * @returns for people, if the caller has settings that the job lacks
 */
export function settingsLeftBehind(
  caller: Readonly<Record<string, string>>,
  machine: Readonly<Record<string, string>>,
  sent: {
    readonly variables: Readonly<Record<string, string>>;
    readonly replacesVariables?: boolean | undefined;
  },
  host: string,
): string | undefined {
  const names = Object.keys(caller).filter(
    (name) => caller[name] !== machine[name] && !Object.hasOwn(sent.variables, name),
  );
  if (names.length === 0) return undefined;
  const advice =
    sent.replacesVariables === true
      ? 'it describes a machine, so only --var sends it'
      : '--here runs them in this folder with your whole environment, and --var NAME sends one variable';
  return `jobs on ${host} do not get your ${names.sort().join(', ')}; ${advice}`;
}
