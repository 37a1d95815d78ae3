// What the programs about addresses, drains, the proxy and the gateway have in common. Their namespace ends their processes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, Registrar, serve, silent } from 'rserpool';

export const command = [process.execPath, process.argv[2]];
/** No result may depend on how slowly the machine runs. */
export const patient = { log: silent, timeoutMs: 100_000 };

export const startRegistrar = (options) => Registrar.start({ log: silent, ...options });

export async function until(condition) {
  while (!(await condition())) await sleep(20);
}

/** Runs a process to its end. */
export async function run(file, ...args) {
  const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  return { output, code };
}

/** Starts a command of rserpool, and resolves with its first line. */
export async function start(...args) {
  const child = spawn(command[0], [command[1], ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const line of createInterface(child.stdout)) return line;
  throw new Error(`${args[0]} has ended`);
}

/** Gives this host the address 10.9.0.1, and a neighbour at 10.9.0.2. @returns the start of a command line that runs there */
export async function addNeighbour() {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep 600']);
  await once(holder.stdout, 'data');
  const there = ['nsenter', '--net', '--target', String(holder.pid)];
  const setUp = (address) =>
    `ip address add ${address}/24 dev lan && ip link set lan up && ip link set lo up`;
  execFileSync('sh', [
    '-c',
    `ip link add lan type veth peer lan netns ${holder.pid} && ${setUp('10.9.0.1')}`,
  ]);
  execFileSync(there[0], [...there.slice(1), 'sh', '-c', setUp('10.9.0.2')]);
  await until(() => execFileSync('ip', ['link', 'show', 'lan']).includes('state UP'));
  return there;
}

/** Puts an HTTP server into the pool Web. */
export async function webServer(handler, options) {
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const service = `tcp:127.0.0.1:${server.address().port}`;
  return PoolElement.register({ ...patient, pool: 'Web', service, ...options });
}

export const proxyUrl = 'http://127.0.0.1:8000/';
export const startProxy = (...args) =>
  start('proxy', 'Web', '--mode=http', '--listen=8000', '--connect-timeout=100s', ...args);

/** Serves the pool shop behind a gateway. @returns a function that posts to one of its methods */
export async function behindGateway(service, timeout = '100s') {
  await startRegistrar();
  await serve('shop', service, patient);
  await start('gateway', 'shop', '--timeout', timeout);
  return (method, headers, body) =>
    fetch(`http://127.0.0.1:8500/v1/pools/shop/${method}`, { method: 'POST', headers, body });
}

/** A custom policy that always prefers the oldest server, and the values with which a server joins its pool. */
export function oldestFirst(onSelect) {
  const type = 0x80000001;
  const createOrder = () => {
    const members = new Set();
    return {
      add: (member) => void members.add(member),
      update: () => undefined,
      remove: (member) => void members.delete(member),
      select(items, increments) {
        onSelect?.(increments);
        return [...members].slice(0, items);
      },
    };
  };
  return {
    policies: [{ name: 'oldest-first', type, accepts: () => true, createOrder }],
    policy: { name: 'other', type, data: new Uint8Array(4) },
  };
}
