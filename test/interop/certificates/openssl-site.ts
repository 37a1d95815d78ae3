import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export interface Certified {
  readonly folder: string;
  readonly key: string;
  /** Its certificate, followed by the intermediate ones. */
  readonly cert: string;
  readonly isRoot: boolean;
}

const authority = 'basicConstraints=critical,CA:true\nkeyUsage=keyCertSign';

/** Certificates and credentials that openssl makes for one test. */
export class OpensslSite {
  readonly #folder = mkdtempSync(join(tmpdir(), 'rserpool-openssl-'));

  constructor() {
    onTestFinished(() => rmSync(this.#folder, { recursive: true }));
  }

  authority(name: string): { root: string; issuer: Certified } {
    const root = this.certify(`/CN=${name} root`, authority);
    return { root: root.cert, issuer: this.certify(`/CN=${name} issuer`, authority, root) };
  }

  /** A certificate that only claims that one root is signed by another. */
  falseLink(name: string, claimedIssuer: string): string {
    const extensions = `${authority}\nsubjectKeyIdentifier=none\nauthorityKeyIdentifier=none`;
    return this.certify(`/CN=${name} root`, extensions, this.certify(`/CN=${claimedIssuer} root`, authority))
      .cert;
  }

  certify(subject: string, extensions: string, issuer?: Certified): Certified {
    const folder = mkdtempSync(join(this.#folder, 'certificate-'));
    const openssl = (words: string, ...more: string[]): unknown =>
      execFileSync('openssl', [...words.split(' '), ...more], { cwd: folder, stdio: 'pipe' });
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
    writeFileSync(join(folder, 'extensions'), extensions);
    openssl('req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out request -subj', subject);
    const signer = issuer
      ? ['-CA', join(issuer.folder, 'cert'), '-CAkey', join(issuer.folder, 'key')]
      : ['-key', 'key'];
    openssl('x509 -req -in request -days 2 -extfile extensions -out cert', ...signer);
    const cert = read('cert') + (issuer?.isRoot === false ? issuer.cert : '');
    return { folder, key: read('key'), cert, isRoot: issuer === undefined };
  }

  /** A second certificate for the same name and key. */
  crossSign({ folder }: Certified, issuer: Certified): string {
    const words = 'x509 -req -in request -days 2 -extfile extensions'.split(' ');
    const signer = ['-CA', join(issuer.folder, 'cert'), '-CAkey', join(issuer.folder, 'key')];
    return String(execFileSync('openssl', [...words, ...signer], { cwd: folder, stdio: 'pipe' }));
  }

  /** @returns the issuer's revocation list */
  revoke(revoked: Certified, { folder }: Certified): string {
    writeFileSync(join(folder, 'index'), '');
    writeFileSync(join(folder, 'config'), '[own]\ndatabase=index\n');
    const words = 'ca -config config -name own -cert cert -keyfile key -md sha256'.split(' ');
    const ca = (...more: string[]): Buffer =>
      execFileSync('openssl', [...words, ...more], { cwd: folder, stdio: 'pipe' });
    ca('-revoke', join(revoked.folder, 'cert'));
    return String(ca('-gencrl', '-crldays', '2'));
  }

  /** Replaces all files at once, as Kubernetes does. @returns the folder */
  credential(name: string, { cert, key }: Certified, ca: string, access: string): string {
    const folder = mkdtempSync(join(this.#folder, 'files-'));
    const files = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca, 'access.txt': access };
    for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
    symlinkSync(folder, `${folder}.link`);
    renameSync(`${folder}.link`, join(this.#folder, name));
    return join(this.#folder, name);
  }
}
