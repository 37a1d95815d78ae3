import { createHash, createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ErrorCode, RSerPoolError, silent } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { messageOf, parseJson } from '@rserpool/runtime';
import { readTextSync, splitLines } from '@rserpool/runtime/text';
import { failureOf, runProcess, runProcessSync } from '@rserpool/runtime/child-process';
import * as z from 'zod';
import type { Permit } from './conversation.ts';
import { allowedSigners } from './engine/allowed-keys.ts';

/*
 * The owner of an SSH key signs once per run, with `ssh-keygen -Y sign`, that a new key may send jobs to a pool for some days. That key signs
 * each job, together with a challenge of the element, so that nobody can send the job again.
 */

/** Keeps the signature apart from those for other purposes. */
const namespace = 'rserpool-run';
/** A run that takes longer has to be started again, and continues. */
const permitLifeMs = 7 * 24 * 3_600_000;

/** How long an element relies on a check of an SSH signature. */
const checkedForMs = 600_000;

const permitText = z.object({ pool: z.string(), publicKey: z.string(), expiresAtMs: z.number() });

/** What an element must know to trust a job. */
export interface SignedJob {
  readonly text: string;
  readonly permit?: Permit | undefined;
  readonly signature?: string | undefined;
}

/** Who has sent a job, or why it must not run. */
export type Admission = { readonly user: string } | { readonly refusal: string };

/** Signs the jobs of a run. */
export class JobSigner {
  readonly #permit: Permit;
  readonly #key: KeyObject;

  private constructor(permit: Permit, key: KeyObject) {
    this.#permit = permit;
    this.#key = key;
  }

  /** @param sshKey a private key, or a public one whose private key the SSH agent has. Asks for a passphrase on the terminal. */
  static async create(sshKey: string, pool: string, lifeMs = permitLifeMs): Promise<JobSigner> {
    const missing = whyNoSshKeygen();
    if (missing !== undefined) throw new RSerPoolError(ErrorCode.invalidArgument, `sign: ${missing}`);
    const { publicKey, privateKey } = generateKeyPairSync('ed25519');
    const der = publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
    const text = JSON.stringify({ pool, publicKey: der, expiresAtMs: Date.now() + lifeMs });
    const signature = await sshKeygen(['-Y', 'sign', '-q', '-f', sshKey, '-n', namespace], text);
    return new JobSigner({ text, signature }, privateKey);
  }

  sign(text: string, challenge: string): SignedJob {
    const signature = sign(null, Buffer.from(challenge + text), this.#key).toString('base64');
    return { text, permit: this.#permit, signature };
  }
}

/** Decides which jobs an element runs. */
export class JobGuard {
  readonly #allowedSigners: string;
  readonly #pool: string;
  /** Permits whose SSH signature was checked, by the hash of everything that this depends on. */
  readonly #checked = new Map<string, Promise<string>>();
  readonly #log: Log;
  #file = { text: '', signers: '' };

  /**
   * @param allowedSigners a file of public keys, as `ssh-keygen` or `authorized_keys` have them. It is read again when it changes.
   * @throws RSerPoolError invalid-argument if it could not check any signature
   */
  constructor(allowedSigners: string, pool: string, log: Log = silent) {
    const missing = existsSync(allowedSigners) ? whyNoSshKeygen() : `there is no file ${allowedSigners}`;
    if (missing !== undefined) throw new RSerPoolError(ErrorCode.invalidArgument, `allow: ${missing}`);
    this.#allowedSigners = allowedSigners;
    this.#pool = pool;
    this.#log = log;
    try {
      this.#readSigners();
    } catch (cause) {
      throw new RSerPoolError(ErrorCode.invalidArgument, `allow: ${messageOf(cause)}`, { cause });
    }
  }

  async admit({ text, permit, signature }: SignedJob, challenge: string): Promise<Admission> {
    if (permit === undefined || signature === undefined)
      return { refusal: 'it runs only signed jobs: use --sign with the SSH key that it knows' };
    const allowed = permitText.safeParse(parseJson(permit.text));
    if (!allowed.success) return { refusal: 'the permit is malformed' };
    const { pool, publicKey, expiresAtMs } = allowed.data;
    if (pool !== this.#pool) return { refusal: `the jobs are signed for pool '${pool}'` };
    if (expiresAtMs < Date.now())
      return { refusal: 'the signature has expired: start the run again, and it continues' };
    try {
      const user = await this.#checkPermit(permit);
      if (isSigned(challenge + text, signature, publicKey)) return { user };
      return { refusal: 'the job was changed on its way' };
    } catch (thrown) {
      if (isUnknownKey(thrown)) return { refusal: 'it does not know the key that signed the jobs' };
      return { refusal: `it cannot check the signature: ${messageOf(thrown)}` };
    }
  }

  #readSigners(): string {
    const text = readTextSync(this.#allowedSigners);
    if (text !== this.#file.text) {
      const { signers, skipped } = allowedSigners(splitLines(text));
      for (const why of skipped)
        this.#log('warn', 'key skipped', { text: `${this.#allowedSigners}, ${why}` });
      this.#file = { text, signers };
    }
    return this.#file.signers;
  }

  async #checkPermit({ text, signature }: Permit): Promise<string> {
    const signers = this.#readSigners();
    const key = createHash('sha256')
      .update(JSON.stringify([signers, text, signature]))
      .digest('hex');
    const known = this.#checked.get(key);
    if (known !== undefined) return known;
    setTimeout(() => this.#checked.delete(key), checkedForMs).unref(); // keys in the file can expire
    const check = verifyPermit(signers, text, signature);
    this.#checked.set(key, check);
    check.catch((thrown: unknown) => isUnknownKey(thrown) || this.#checked.delete(key)); // a full disk may pass
    return check;
  }
}

const isUnknownKey = (thrown: unknown): boolean =>
  /No principal matched|verification failed/.test(messageOf(thrown));

/** @returns the signer's name and the fingerprint of the key @throws if nobody of the list has signed it */
async function verifyPermit(signers: string, text: string, signature: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'rserpool-permit-'));
  try {
    const [list, file] = [join(folder, 'allowed_signers'), join(folder, 'signature')];
    await Promise.all([writeFile(list, signers), writeFile(file, signature)]);
    const [signer = ''] = (await sshKeygen(['-Y', 'find-principals', '-f', list, '-s', file], '')).split(
      '\n',
    );
    const good = await sshKeygen(
      ['-Y', 'verify', '-f', list, '-I', signer, '-n', namespace, '-s', file],
      text,
    );
    return `${signer} ${/SHA256:\S+/.exec(good)?.[0] ?? ''}`;
  } finally {
    await rm(folder, { recursive: true });
  }
}

function isSigned(text: string, signature: string, publicKey: string): boolean {
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey, 'base64'), type: 'spki', format: 'der' });
    return verify(null, Buffer.from(text), key, Buffer.from(signature, 'base64'));
  } catch {
    return false; // it is no key
  }
}

function whyNoSshKeygen(): string | undefined {
  try {
    const { stderr } = runProcessSync('ssh-keygen', ['-?']);
    if (!stderr.includes('usage:')) return `ssh-keygen does not work: ${stderr.trim()}`;
    return stderr.includes('find-principals') ? undefined : 'this takes ssh-keygen of OpenSSH 8.2 or later';
  } catch (thrown) {
    return (thrown as NodeJS.ErrnoException).code === 'ENOENT'
      ? 'this takes ssh-keygen, which is missing: install OpenSSH (openssh-client on Debian)'
      : `ssh-keygen does not work: ${messageOf(thrown)}`;
  }
}

/** @throws with what it has written to standard error */
async function sshKeygen(args: readonly string[], input: string): Promise<string> {
  const result = await runProcess('ssh-keygen', args, { input });
  if (result.exitCode !== 0) throw new Error(`ssh-keygen: ${failureOf(result)}`);
  return result.stdout;
}
