// A preload with which Node finds no /proc, as on macOS.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const hidden = (path) => (String(path).startsWith('/proc') ? '/absent' : path);
for (const name of ['existsSync', 'openSync', 'readdirSync', 'readFileSync', 'readlinkSync']) {
  const original = fs[name];
  fs[name] = (path, ...rest) => original(hidden(path), ...rest);
}
syncBuiltinESMExports();
