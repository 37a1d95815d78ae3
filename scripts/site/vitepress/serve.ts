// `vitepress preview` would listen on all addresses.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import sirv from 'sirv';
import { integerFrom, readOptions, refuse } from '../../command-line.ts';
import { root } from '../../entry-points.ts';

const help = `Serves the site that \`npm run docs:site\` has built, on 127.0.0.1.

  npm run docs:serve -- [--port 4173] [--folder dist/site]
`;
const { port, folder } = readOptions(help, {
  port: { type: 'string', default: '4173' },
  folder: { type: 'string', default: join(root, 'dist/site') },
});
if (!existsSync(join(folder, 'index.html'))) refuse(`${folder} has no site. Build it: npm run docs:site`);

const sendFile = sirv(folder, { dev: true }); // finds the files of a new build, too
const server = createServer((request, response) => {
  const path = URL.parse(request.url ?? '', 'http://127.0.0.1')?.pathname ?? '/';
  // The links of a folder's index are relative, so its URL must end in a slash.
  const lacksSlash = !path.endsWith('/') && existsSync(join(folder, path, 'index.html'));
  if (lacksSlash) response.writeHead(302, { location: `${path}/` }).end();
  else sendFile(request, response);
});
await once(server.listen(integerFrom(0, 'port', port), '127.0.0.1'), 'listening');
console.log(`The site is at http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
