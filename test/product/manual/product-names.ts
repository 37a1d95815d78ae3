// The names that users paste into a search, taken from the product.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ErrorCode } from 'rserpool';
import { buildProgram } from '../../../packages/cli/src/program/program.ts';
import { callFailures } from '../../../packages/rpc-engine/src/call-failures.ts';
import { root } from '../../../scripts/entry-points.ts';

type Command = Awaited<ReturnType<typeof buildProgram>>;

/** The codes of `RSerPoolError`, of `CallError`, and of the HTTP errors of routes and the gateway. */
export function errorCodes(): string[] {
  return [...new Set([...Object.values(ErrorCode), ...Object.values(callFailures), ...literalCallCodes()])];
}

/** `CallError.code` is any string, and some of the library's own codes stand only where it makes the error. */
function literalCallCodes(): string[] {
  const literalCode = /(?:new CallError\(|new ApiError\(\s*\d+,|\bcode:)\s*'([a-z][a-z-]*)'/g;
  return globSync('packages/{rpc,rpc-engine,gateway}/src/**/*.ts', { cwd: root }).flatMap((file) => {
    const withoutDocComments = readFileSync(join(root, file), 'utf8').replace(/\/\*\*[^]*?\*\//g, '');
    return Array.from(withoutDocComments.matchAll(literalCode), ([, code = '']) => code);
  });
}

/** The long flags that the help of any command shows. */
export async function commandFlags(): Promise<string[]> {
  return [...new Set(flagsBelow(await buildProgram(() => undefined)))];
}

function flagsBelow(command: Command): string[] {
  const options = command.createHelp().visibleOptions(command);
  return [...options.flatMap(({ long }) => long ?? []), ...command.commands.flatMap(flagsBelow)];
}
