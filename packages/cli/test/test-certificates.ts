import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The reason why openssl cannot create certificates; undefined if it can. */
export const noOpenssl = ((): string | undefined => {
  try {
    execFileSync('openssl', ['version'], { stdio: 'ignore' });
    return undefined;
  } catch (error) {
    return `openssl cannot be run: ${error instanceof Error ? error.message : String(error)}`;
  }
})();

export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

/** An authority and its certificates, which openssl creates in a temporary folder. */
export class TestAuthority {
  readonly #folder = mkdtempSync(join(tmpdir(), 'rserpool-ca-'));
  readonly #own: CertificateFiles;

  constructor(name: string) {
    this.#own = this.#files(name);
    this.#run('req', '-x509', ...this.#newKey(this.#own, name), '-out', this.#own.certificate);
  }

  /** The PEM file of its own certificate. */
  get certificate(): string {
    return this.#own.certificate;
  }

  /** @param alternativeName in the format of openssl: `IP:127.0.0.1`, `DNS:registrar.example` */
  certify(name: string, alternativeName: string, usage?: 'serverAuth'): CertificateFiles {
    const files = this.#files(name);
    const request = this.path(`${name}.csr`);
    const extensions = this.path(`${name}.ext`);
    const usageLine = usage === undefined ? '' : `extendedKeyUsage=${usage}\n`;
    writeFileSync(extensions, `subjectAltName=${alternativeName}\n${usageLine}`);
    this.#run('req', ...this.#newKey(files, name), '-out', request);
    this.#run(
      ...['x509', '-req', '-in', request, '-days', '2', '-extfile', extensions, '-out', files.certificate],
      ...['-CA', this.#own.certificate, '-CAkey', this.#own.key, '-CAcreateserial'],
    );
    return files;
  }

  /** The path of a file in its folder, which `remove` deletes. */
  path(name: string): string {
    return join(this.#folder, name);
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true });
  }

  #files(name: string): CertificateFiles {
    return { certificate: this.path(`${name}.pem`), key: this.path(`${name}.key`) };
  }

  #newKey({ key }: CertificateFiles, name: string): string[] {
    const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1'];
    return [...curve, '-nodes', '-keyout', key, '-subj', `/CN=${name}`];
  }

  #run(...args: string[]): void {
    execFileSync('openssl', args, { stdio: 'pipe' });
  }
}
