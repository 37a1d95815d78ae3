import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { connect, type Log, Registrar, serve } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test } from 'vitest';
import { drainServers } from '../../../packages/operations/src/servers.ts';
import { OpensslSite } from './openssl-site.ts';

const rules = `dns *.registrars.svc registrar
uri spiffe://example.org/web use shop
uri spiffe://example.org/admin operate
uri spiffe://example.org/shop serve shop
spiffe://example.org/plain use shop
match spiffe://example.org/matched/* use shop
dns shop.example use shop
dns *.web.svc use shop
uri urn:client use shop`;
const web = 'URI:spiffe://example.org/web';
const handlers = { hello: () => 'hello' };

async function startSite() {
  const site = new OpensslSite();
  const { root, issuer } = site.authority('our');
  const logged: unknown[] = [];
  const log: Log = (_level, event, fields) => void logged.push(fields?.['text'] ?? event);
  const as = (
    name: string,
    names: string,
    { subject = `/CN=${name}`, access = rules, ca = root, by = issuer } = {},
  ) => ({
    credential: site.credential(name, site.certify(subject, `subjectAltName=${names}`, by), ca, access),
    log,
  });
  const other = site.authority('other');
  const asRegistrar = (access = rules) =>
    as('east', 'DNS:east.registrars.svc', { access, ca: root + other.root });
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...asRegistrar() });
  onTestFinished(() => registrar.stop());
  const patient = { registrars: [registrar.asapAddress], timeoutMs: 100_000 };
  const server = await serve('shop', handlers, {
    methods: ['hello'],
    ...patient,
    signals: false,
    ...as('pod', 'DNS:pod.svc,URI:spiffe://example.org/shop'),
  });
  onTestFinished(() => server.abort());
  const call = (options: ReturnType<typeof as>): Promise<unknown> => {
    const shop = connect<typeof handlers>('shop', { ...patient, ...options });
    onTestFinished(() => shop.close());
    return shop.hello().catch((error: unknown) => error);
  };
  return { as, asRegistrar, call, logged, other, registrar };
}

describe.skipIf(lacks(missingProgram('openssl')))('certificates of openssl', () => {
  test('are admitted by any name of the field that a rule names, and by no other', async () => {
    const { as, call, logged, other } = await startSite();
    expect(await call(as('spire', `DNS:web.svc,DNS:other.svc,${web}`))).toBe('hello');
    expect(await call(as('nameless', `critical,${web}`, { subject: '/' }))).toBe('hello');
    for (const refused of [
      as('spelled', 'URI:spiffe://example.org/x', { subject: '/CN=spiffe:\\/\\/example.org\\/web' }),
      as('comma', `@names\n[names]\nURI=urn:x, ${web}, DNS:x`),
      as('field', 'DNS:spiffe://example.org/web'),
      as('known-to-the-registrar-only', web, { by: other.issuer }),
    ])
      expect(await call(refused), refused.credential).toMatchObject({ code: 'access-denied' });
    void call(as('usage', `${web}\nextendedKeyUsage=serverAuth`));
    await until(() => expect(logged.join()).toContain('lacks the usage clientAuth'));
  });

  test('do not keep a name that only a removed authority has vouched for', async () => {
    const site = new OpensslSite();
    const [old, fresh] = [site.authority('old'), site.authority('new')];
    const both = old.root + fresh.root;
    const east = site.certify('/CN=east', 'subjectAltName=DNS:east.registrars.svc', fresh.issuer);
    const pod = (path: string, { issuer } = old): string =>
      site.credential(
        'pod',
        site.certify('/CN=pod', `subjectAltName=URI:spiffe://example.org/${path}`, issuer),
        both,
        rules,
      );
    const events: string[] = [];
    const log: Log = (_level, event) => void events.push(event);
    const registrar = await Registrar.start({
      asap: '127.0.0.1:0',
      enrp: '127.0.0.1:0',
      log,
      credential: site.credential('east', east, both, rules),
    });
    onTestFinished(() => registrar.stop());
    const server = await serve('shop', handlers, {
      methods: ['hello'],
      registrars: [registrar.asapAddress],
      timeoutMs: 100_000,
      signals: false,
      log,
      credential: pod('shop'),
    });
    onTestFinished(() => server.abort());
    pod('web', fresh);
    await until(() => events.includes('files reloaded'));
    site.credential('east', east, fresh.root, rules);
    await until(() => events.includes('connection denied'));
  });

  test('let an operator drain, and keep a server registered until its rule goes', async () => {
    const { as, asRegistrar, logged, registrar } = await startSite();
    const events: string[] = [];
    registrar.on('event', ({ type }) => events.push(type));
    asRegistrar(`${rules}\nnewcomer use shop`);
    await until(() => expect(logged).toContain('files reloaded'));
    expect(events.join()).not.toContain('removed');
    const operator = {
      registrars: [registrar.enrpAddress],
      ...as('alice', 'URI:spiffe://example.org/admin'),
    };
    expect(await drainServers({ ...operator, pool: 'shop', force: true, timeoutMs: 100_000 })).toMatchObject([
      { state: 'drained' },
    ]);
    asRegistrar(rules.replace('serve', 'use'));
    await until(() => expect(registrar.servers).toEqual([]));
  });
});

describe.skipIf(lacks(missingProgram('openssl')))('SPIFFE certificates', () => {
  test('match spiffe: rules only if they are valid X509-SVIDs', async () => {
    const { as, call } = await startSite();
    const leaf =
      'basicConstraints=critical,CA:false\nkeyUsage=critical,digitalSignature,keyEncipherment,keyAgreement';
    const plain = 'URI:spiffe://example.org/plain';
    const spelled = '/CN=spiffe:\\/\\/example.org\\/plain';
    expect(await call(as('leaf', `${web}\n${leaf}`))).toBe('hello');
    expect(await call(as('plain', plain, { subject: '/O=SPIRE' }))).toBe('hello');
    expect(await call(as('common-name', 'DNS:web.svc', { subject: spelled }))).toBe('hello');
    expect(await call(as('by-another-rule', `${web},URI:urn:client`))).toBe('hello');

    const invalid: [names: string, reason: string, subject?: string][] = [
      [`${web},URI:urn:other`, 'it has 2 URI names'],
      [`${web},URI:urn:${'x'.repeat(1_100)}`, 'it has 2 URI names'],
      [`${web}\nbasicConstraints=CA:true`, 'it is a CA certificate'],
      [`${web}\nbasicConstraints=CA:true\nkeyUsage=digitalSignature`, 'it is a CA certificate'],
      [`${web}\nkeyUsage=digitalSignature,keyCertSign`, 'keyCertSign or cRLSign'],
      [`${web}\nkeyUsage=digitalSignature,cRLSign`, 'keyCertSign or cRLSign'],
      ['URI:spiffe://example.org', 'not a well-formed SPIFFE ID'],
      ['URI:spiffe://example.org:1/web', 'not a well-formed SPIFFE ID'],
      [`${web}/`, 'not a well-formed SPIFFE ID'],
      [`${web}/..`, 'not a well-formed SPIFFE ID'],
      [`${web}?a`, 'not a well-formed SPIFFE ID'],
      [`${plain},URI:urn:other`, 'it has 2 URI names'],
      ['URI:spiffe://example.org/matched/a\nbasicConstraints=CA:true', 'it is a CA certificate'],
      [`${plain},URI:urn:other`, 'it has 2 URI names', spelled],
    ];
    for (const [index, [names, reason, subject = '/O=SPIRE']] of invalid.entries()) {
      const error = await call(as(`invalid-${index}`, names, { subject }));
      expect(error, names).toMatchObject({ code: 'access-denied' });
      expect(String(error), names).toContain(reason);
    }
  });
});

describe.skipIf(lacks(missingProgram('openssl')))('certificates with a DNS name', () => {
  test('match dns rules whatever their subject and their other names are', async () => {
    const { as, call } = await startSite();
    const dns = 'DNS:shop.example';
    const twoNames = '/CN=Users/CN=shop';
    for (const admitted of [
      as('two-common-names', dns, { subject: twoNames }),
      as('wildcard', 'DNS:*.web.svc', { subject: '/CN=shop' }),
      as('comma-after', dns, { subject: '/O=shop.example, Inc./CN=shop' }),
      as('comma-before', dns, { subject: `/O=Shop, ${dns}/CN=shop` }),
      as('long-first-name', `URI:urn:${'x'.repeat(300)},${dns}`, { subject: '/O=Shop' }),
    ])
      expect(await call(admitted), admitted.credential).toBe('hello');
    const rejected = as('other-name', 'DNS:other.example', { subject: `${twoNames}.example` });
    expect(await call(rejected)).toMatchObject({ code: 'access-denied' });
  });
});
