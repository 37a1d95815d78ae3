// Corrects 0.4.0: a `spiffe:` rule admitted certificates that are not valid X509-SVIDs.
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { connect, Registrar, serve } from 'rserpool';

const access = 'east registrar\nshop serve shop\nuri spiffe://example.org/web use shop\n';
const newKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
const openssl = (command) => execFileSync('openssl', command.split(' '), { stdio: 'pipe' });

function credentialOf(name, extensions) {
  mkdirSync(name);
  writeFileSync('extensions', extensions);
  openssl(`req ${newKey} -keyout ${name}/tls.key -out request -subj /CN=${name}`);
  openssl(`x509 -req -in request -CA ca.crt -CAkey ca.key -extfile extensions -out ${name}/tls.crt`);
  copyFileSync('ca.crt', `${name}/ca.crt`);
  writeFileSync(`${name}/access.txt`, access);
  return name;
}

process.chdir(process.env.TMPDIR);
openssl(`req -x509 ${newKey} -keyout ca.key -out ca.crt -subj /CN=root`);
const registrar = await Registrar.start({ credential: credentialOf('east', 'subjectAltName=DNS:east') });
const network = { registrars: [registrar.asapAddress], timeoutMs: 60_000 };
await serve(
  'shop',
  { hello: () => 'admitted' },
  { ...network, credential: credentialOf('shop', 'subjectAltName=DNS:shop') },
);

const web = 'subjectAltName=URI:spiffe://example.org/web';
const clients = {
  valid: web,
  'two-uris': `${web},URI:urn:other`,
  authority: `${web}\nbasicConstraints=CA:true`,
};
for (const [name, extensions] of Object.entries(clients)) {
  const shop = connect('shop', { ...network, credential: credentialOf(name, extensions) });
  console.log(`${name}: ${await shop.hello().catch((error) => error.code)}`);
}
process.exit();
