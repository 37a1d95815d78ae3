import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';

/** Compiles modules together, and prints the codes of each one's errors. */
export function compile(sources) {
  const files = Object.keys(sources).map((name) => `${name}.ts`);
  for (const [name, source] of Object.entries(sources)) writeFileSync(`${name}.ts`, source);
  const tsc =
    'node_modules/typescript-native/bin/tsc --strict --declaration --noEmit --skipLibCheck --module nodenext --lib esnext --types node';
  const { status, stdout } = spawnSync(process.execPath, [...tsc.split(' '), ...files], { encoding: 'utf8' });
  const errors = [...stdout.matchAll(/^(\S+)\(.*?\): error (TS\d+)/gm)].filter(([, file]) =>
    files.includes(file),
  );
  if (status !== 0 && errors.length === 0) throw new Error(`the compiler failed: ${stdout}`);
  for (const file of files)
    console.log(
      file,
      errors.flatMap(([, where, code]) => (where === file ? [code] : [])).join() || 'compiles',
    );
}
