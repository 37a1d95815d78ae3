// A server sends a request to a phone whose connection is gone.
import { clientAsks, routesOf, startSara } from './shared/sara.mjs';

const { server } = await startSara();
await (await clientAsks('REGISTER')).disconnect();
const routes = routesOf(await server.gets(/^REGISTER/));
console.log('Path has ob:', routes[0].includes(';ob'));
server.ask('MESSAGE', 'lost', ...routes);
server.ask('MESSAGE', 'marker', 'Max-Forwards: 0'); // the dispatcher refuses it, after any answer to the first
const answer = await server.gets(/^SIP/);
console.log(answer.includes('marker') ? 'no answer' : answer.split('\r')[0]);
process.exit();
