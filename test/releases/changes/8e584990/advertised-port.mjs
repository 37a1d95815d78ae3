// Corrects 0.6.0: an advertised address without a port was registered with port 0, which no client can reach.
import { PoolElement, Registrar, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const server = await PoolElement.register({
  registrars: [registrar.asapAddress],
  pool: 'echo',
  listen: '127.0.0.1:7000',
  advertise: { users: '127.0.0.1' },
  serve: () => undefined,
  log: silent,
});
console.log(server.address);
process.exit();
