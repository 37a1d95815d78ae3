// The least that a TCP proxy in Node can be: bare-pipe.js SERVER_PORT
import { connect, createServer } from 'node:net';

const options = { allowHalfOpen: true, noDelay: true };
const proxy = createServer(options, (client) => {
  client.pipe(connect({ ...options, host: '127.0.0.1', port: Number(process.argv[2]) })).pipe(client);
});
proxy.listen(0, '127.0.0.1', () => console.log(`listens on 127.0.0.1:${proxy.address().port}`));
