// What the programs about DNS and resolve have in common. Their namespace ends their processes.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import dns from 'dns-packet';
import { PoolElement, Registrar, silent } from 'rserpool';

process.env.RSERPOOL_TRANSPORT = 'tcp';

/** Starts a registrar, and fills the pool Web. Server number n has the address 127.1.0.n. */
export async function startPool(size) {
  /** Nobody is given up for its silence, however busy the machine is. */
  const common = { timing: { heartbeatTimeoutMs: 90_000 }, log: silent };
  await Registrar.start({ ...common, checkAddresses: false, timers: { keepAliveTimeoutMs: 90_000 } });
  for (let number = 1; number <= size; number++)
    await PoolElement.register({
      ...common,
      pool: 'Web',
      service: `tcp://127.1.0.${number}:8081`,
      timeoutMs: 60_000,
    });
}

export async function startDns() {
  const child = spawn(process.execPath, [process.argv[2], 'dns', 'Web'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  await once(child.stdout, 'data');
}

/** @returns a function that asks for web.pool from one UDP socket, and resolves with the data of the records */
export function dnsClient() {
  const socket = createSocket('udp4');
  return async function ask(type) {
    socket.send(dns.encode({ questions: [{ name: 'web.pool', type }] }), 8600, '127.0.0.1');
    const { rcode, answers } = dns.decode((await once(socket, 'message'))[0]);
    return rcode === 'SERVFAIL' ? ask(type) : answers.map(({ data }) => data);
  };
}
