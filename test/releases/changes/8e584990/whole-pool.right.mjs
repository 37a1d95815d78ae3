// Lists a pool of 128 servers whole, and checks that default lookups and explicit limits still cut a larger pool as before.
import { PoolElement, PoolUser, Registrar } from 'rserpool';

const log = () => {};

async function startPool(options) {
  const registrar = await Registrar.start({
    asap: 'tcp://127.0.0.1:0',
    enrp: 'tcp://127.0.0.1:0',
    log,
    ...options,
  });
  const common = { registrars: [registrar.asapAddress], log };
  const servers = [];
  return {
    async growTo(size) {
      for (let id = servers.length + 1; id <= size; id++) {
        const policy = { name: 'priority', priority: id };
        servers.push(
          await PoolElement.register({
            ...common,
            pool: 'big',
            listen: 'tcp://127.0.0.1:0',
            policy,
            serve() {},
          }),
        );
      }
    },
    async resolve(clientOptions) {
      const user = new PoolUser({ ...common, ...clientOptions });
      const list = await user.resolve('big');
      await user.close();
      return describe(list);
    },
    async watch() {
      const user = new PoolUser(common);
      try {
        for await (const list of user.watch('big')) return describe(list);
      } finally {
        await user.close();
      }
    },
    async stop() {
      await Promise.all(servers.map((server) => server.abort()));
      await registrar.stop();
    },
  };
}

function describe(list) {
  const priorities = list.map((server) => server.policy.priority);
  return `${list.length} servers, priorities ${Math.min(...priorities)} to ${Math.max(...priorities)}`;
}

const usual = await startPool();
await usual.growTo(128);
console.log('128, watch:', await usual.watch());
console.log('128, items Infinity:', await usual.resolve({ items: Infinity }));
await usual.growTo(132);
console.log('132, default:', await usual.resolve());
console.log('132, subscribed:', await usual.resolve({ subscribe: true }));
console.log('132, items 3:', await usual.resolve({ items: 3 }));
await usual.stop();

const limited = await startPool({ limits: { resolutionItems: 4 } });
await limited.growTo(6);
console.log('6 limited to 4, watch:', await limited.watch());
console.log('6 limited to 4, items Infinity:', await limited.resolve({ items: Infinity }));
await limited.stop();
