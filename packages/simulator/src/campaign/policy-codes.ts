import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readPolicySource } from '@rserpool/services/calcapp';
import type { PolicyFile } from '../scenario.ts';
import { codeHash } from './code-files.ts';

/** What stands for each policy file of a campaign in the keys of its runs. */
export class PolicyCodes {
  readonly #hashes = new Map<string, string>();

  /** The hash of the code, and the parameters. @throws RangeError for a missing file or malformed parameters */
  nameOf(policy: PolicyFile): string {
    const { path, parameters } = readPolicySource(policy);
    if (!existsSync(path)) throw new RangeError(`policy: ${path}: no such file`);
    const file = resolve(path);
    const hash = this.#hashes.getOrInsertComputed(file, () => codeHash(file));
    // Two copies of a file must not share runs: each may read the settings beside it.
    const [first] = [...this.#hashes].find(([, each]) => each === hash) ?? [];
    const values = [...parameters].map(([name, value]) => `${name}=${value}`).sort();
    return [hash, ...(first === file ? [] : [file]), ...values].join(':');
  }

  /** The hash of the code. @throws Error if it is no longer that of {@link nameOf} */
  unchangedHash(policy: PolicyFile): string {
    const file = resolve(readPolicySource(policy).path);
    const hash = codeHash(file);
    if (hash === this.#hashes.get(file)) return hash;
    throw new Error(`${policy} has changed while it was simulated: start again`);
  }
}
