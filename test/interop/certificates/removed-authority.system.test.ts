import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { chainsToTrustedRoot } from '../../../packages/transport/src/tcp/certificate-chain.ts';
import { TcpTransport } from '../../../packages/transport/src/tcp/tcp-transport.ts';
import { certificatesIn } from '../../../packages/transport/src/tcp/tls-peer.ts';
import { EchoEndpoint, works } from '../../../packages/transport/test/support/echo-endpoint.ts';
import { type Certified, OpensslSite } from './openssl-site.ts';

const names = 'subjectAltName=IP:127.0.0.1';
const timing = { connectTimeoutMs: 100_000, heartbeatTimeoutMs: 100_000 };

describe.skipIf(lacks(missingProgram('openssl')))('when an authority is removed', () => {
  test.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'only its own peers are cut off, although all have new names (%s)',
    async (maxVersion) => {
      const site = new OpensslSite();
      const [kept, removed] = [site.authority('kept'), site.authority('removed')];
      const tlsOf = ({ cert, key }: Certified, ca = kept.root + removed.root) => ({
        client: { cert, key, ca, maxVersion },
        server: { cert, key, ca, requestCert: true },
      });
      const server = site.certify('/CN=server', names, kept.issuer);
      const renamed = site.certify('/CN=renamed', names, kept.issuer);
      const echo = await EchoEndpoint.open({ tls: tlsOf(server) });
      const connectAndRename = async (first: Certified) => {
        const transport = new TcpTransport({ tls: tlsOf(first), timing });
        const connection = echo.connect(transport);
        expect(await works(connection)).toBe(true);
        transport.renewTls(tlsOf(renamed, kept.root));
        return connection;
      };
      const honest = await connectAndRename(site.certify('/CN=honest', names, kept.issuer));
      const old = site.certify('/CN=stale', names, removed.issuer);
      const stale = await connectAndRename({ ...old, cert: old.cert + site.falseLink('removed', 'kept') });

      echo.transport.renewTls(tlsOf(server, kept.root));
      await stale.notes.ended();
      expect(await works(honest)).toBe(true);
      expect(echo.log.filter(({ event }) => event === 'connection denied')).toMatchObject([
        { text: "the authority of 'stale' is no longer trusted" },
      ]);
    },
  );

  test('a revoked peer of a remaining authority is cut off', async () => {
    const site = new OpensslSite();
    const root = site.certify('/CN=root', 'basicConstraints=critical,CA:true');
    const [own, peer] = [site.certify('/CN=server', names, root), site.certify('/CN=revoked', names, root)];
    const ca = root.cert + site.authority('removed').root;
    const server = { cert: own.cert, key: own.key, ca, requestCert: true };
    const echo = await EchoEndpoint.open({ tls: { server } });
    const client = { cert: peer.cert, key: peer.key, ca };
    const connection = echo.connect(new TcpTransport({ tls: { client }, timing }));
    expect(await works(connection)).toBe(true);
    echo.transport.renewTls({ server: { ...server, ca: root.cert, crl: site.revoke(peer, root) } });
    await connection.notes.ended();
  });
});

describe.skipIf(lacks(missingProgram('openssl')))('the path to a remaining root', () => {
  test('a cross-signed issuer counts although its first path ends at the removed root', () => {
    const site = new OpensslSite();
    const kept = site.certify('/CN=kept', 'basicConstraints=critical,CA:true');
    const { issuer } = site.authority('removed');
    const chain = certificatesIn(site.certify('/CN=leaf', names, issuer).cert).map(({ raw }) => raw);
    const trusted = certificatesIn(issuer.cert + site.crossSign(issuer, kept) + kept.cert);
    expect(chainsToTrustedRoot(chain, trusted, 'clientAuth')).toBe(true);
  });

  test('a chain counts only with valid signatures of current authorities that may issue it', () => {
    const site = new OpensslSite();
    const ca = 'basicConstraints=critical,CA:true';
    const root = site.certify('/CN=root', ca);
    const intermediate = (extensions: string) => site.certify('/CN=issuer', extensions, root);
    const isTrusted = (issuer: Certified, trusted = root): boolean => {
      const { cert } = site.certify('/CN=leaf', 'authorityKeyIdentifier=none', issuer);
      const chain = certificatesIn(cert + issuer.cert).map(({ raw }) => raw);
      return chainsToTrustedRoot(chain, certificatesIn(trusted.cert), 'clientAuth');
    };
    const last = intermediate(`${ca},pathlen:0\nextendedKeyUsage=clientAuth`);
    expect([isTrusted(root), isTrusted(last)]).toEqual([true, true]);

    expect(isTrusted(site.certify('/CN=root', ca)), 'same name, other key').toBe(false);
    expect(isTrusted(site.certify('/CN=below', ca, last)), 'path too long').toBe(false);
    expect(isTrusted(last, last), 'no root').toBe(false);
    for (const extensions of [
      'basicConstraints=CA:false',
      `${ca}\nkeyUsage=digitalSignature`,
      `${ca}\nextendedKeyUsage=serverAuth`,
      `${ca}\nnameConstraints=permitted;DNS:example.org`,
      `${ca}\n1.2.3.4=critical,ASN1:NULL`,
    ])
      expect(isTrusted(intermediate(extensions)), extensions).toBe(false);

    const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3 * 86_400_000);
    onTestFinished(() => clock.mockRestore());
    expect(isTrusted(root), 'expired').toBe(false);
  });
});
