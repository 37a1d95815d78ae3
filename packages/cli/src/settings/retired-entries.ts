// Entries of configuration files whose settings no longer exist. A stored file must still open, so an entry that had no effect, or whose
// effect is now the default, is ignored.
import type { Command } from 'commander';
import { wrongOption } from './option-file.ts';

/** By command. All commands also had `compatibility`. */
const retiredEntries: Readonly<Record<string, readonly string[]>> = {
  registrar: ['max-bad-reports'],
  proxy: ['keep-lost', 'test-silent'],
  dispatcher: ['keep-rtsp-sessions'],
  serve: ['cookie-encrypt'],
  decode: ['profile'],
};

const compatibilityAdvice =
  "removed in 1.0. Remove it when no retries are pending, because that can change idempotency keys and defaults. See 'Releases before 1.0.0' in the changelog.";

/**
 * Takes the retired entries out of a configuration file.
 * @returns the other entries, and a warning for each one that is ignored
 * @throws CommandError usage for an entry that had an effect
 */
export function withoutRetiredEntries(
  command: Command,
  path: string,
  content: unknown,
): { readonly content: unknown; readonly warnings: readonly string[] } {
  if (typeof content !== 'object' || content === null) return { content, warnings: [] };
  const retired = ['compatibility', ...(retiredEntries[command.name()] ?? [])];
  const found = retired.filter((name) => Object.hasOwn(content, name));
  if (found.length === 0) return { content, warnings: [] };
  // `compatibility` had an effect in the commands that take part in a pool. Those have the shared options of transports.
  if (found.includes('compatibility') && command.options.some(({ long }) => long === '--timing'))
    throw wrongOption(`${path}: compatibility`, compatibilityAdvice);
  const others = Object.entries(content).filter(([name]) => !found.includes(name));
  return {
    content: Object.fromEntries(others),
    warnings: found.map(
      (name) =>
        `${path}: ${name}: removed in 1.0, and ignored because it is not needed here. Remove the entry.`,
    ),
  };
}
