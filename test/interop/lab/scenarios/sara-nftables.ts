// SARA's kernel and direct data planes work on the distribution's kernel, and relay the streams that its SIP helper expects
// timeout: 400
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { afterEach, beforeEach, it } from 'node:test';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { missingProgram } from '@rserpool/testkit/needs';
import { rserpool } from '../support/program.ts';
import { until } from '../support/until.ts';

const missing = missingProgram('nft', 'conntrack', 'sipp');
if (missing !== undefined) {
  console.log(`${missing} (packages nftables, conntrack, sip-tester)`);
  process.exit(77);
}

const [, program = ''] = rserpool();
const address = '10.9.0.100';
const mediaPorts = '20000-20999';
let lan: Lan;
let client: Machine;
let server: Machine;
let dispatcher: Machine;

function run(machine: Machine, line: string): CliProcess {
  return machine.runNode(`${line} --json`.split(' '), {}, { program, onLine: (text) => console.log(text) });
}

const inPool = (machine: Machine, line: string): CliProcess =>
  run(machine, `sara ${line} --transport sctp-udp --registrar ${client.address}`);

/** The emulated machine is always busy, so admission must not look at the load. */
const startDispatcher = (options: string): Promise<unknown> =>
  inPool(dispatcher, `dispatcher --interface eth0 --admission calls --suspect-after 20 ${options}`).event(
    'active',
  );

/** Counts the packets that reach a machine's processes. @returns reads the count */
function countInput(machine: Machine, condition: string): () => number {
  const chain = `chain input { type filter hook input priority 0; ${condition} counter; }`;
  machine.exec('nft', `table inet test { ${chain}; }`);
  return () => Number(/packets (\d+)/.exec(machine.exec('nft', 'list table inet test'))?.[1]);
}

/** Has the kernel read the SIP messages of a machine, and expect their streams, which do not come. */
function expectStreams(machine: Machine): void {
  const rules = `
table ip sip {
  ct helper sip { type "sip" protocol udp; l3proto ip; }
  chain muted {
    type filter hook output priority raw
    udp dport ${mediaPorts} drop
  }
  chain requests {
    type filter hook output priority filter
    udp dport 5060 ct helper set "sip"
  }
  chain served {
    type filter hook input priority filter
    udp dport 5060 ct helper set "sip"
  }
}`;
  machine.exec('nft', rules);
}

/** Makes one call through the kernel's relay. The SIP helper would forget the streams of a second call from the same port. */
async function callThroughKernel(virtualHost: string, serverHost: string): Promise<CliProcess> {
  // A registrar accepts only the addresses from which a server reaches it.
  const registrar = serverHost === server.address ? client.address : `[${client.ipv6}]`;
  await run(
    server,
    `sara answer --transport sctp-udp --address ${serverHost}:5060 --registrar ${registrar}`,
  ).event('ready');
  await startDispatcher(`--data-plane kernel --address ${virtualHost} --media-ports ${mediaPorts}`);
  const caller = run(client, `sara call --address ${virtualHost}`);
  await caller.event('talking');
  return caller;
}

beforeEach(async () => {
  lan = new Lan();
  [client, server, dispatcher] = [lan.machine(7), lan.machine(11), lan.machine(2)];
  const { address: host, ipv6 } = client;
  await run(client, `registrar --transport sctp-udp --asap ${host} --asap [${ipv6}] --enrp ${host}`).event(
    'ready',
  );
});

afterEach(() => lan.close());

for (const version of ['IPv4', 'IPv6'])
  it(`the kernel relays a call over ${version}, and forgets it at its end`, async () => {
    const echoes = countInput(client, `udp sport ${mediaPorts}`);
    const seenByProcess = countInput(dispatcher, `udp dport ${mediaPorts}`);
    const caller = await (version === 'IPv4'
      ? callThroughKernel(address, server.address)
      : callThroughKernel('[fd09::100]', `[${server.ipv6}]`));
    await until(() => echoes() >= 150);
    ok(seenByProcess() < echoes() / 4, `the process has seen ${seenByProcess()} packets`);

    const flows = (): string => dispatcher.exec('nft', 'list ruleset netdev');
    const flow = / \. \d+ \. 20\d{3}\b/;
    match(flows(), flow);
    caller.kill('SIGINT');
    await until(() => !flow.test(flows()));
  });

it('the kernel relays the streams that its own SIP helper expects', async () => {
  const parties = [client, server];
  parties.forEach(expectStreams);
  await callThroughKernel(address, server.address);
  const expected = parties
    .flatMap((machine) => [
      ...machine.exec('conntrack', '-L', 'expect').matchAll(/ dst=(\S+) sport=0 dport=(\d+)/g),
    ])
    .map(([, host = '', port = '']) => `${host}:${port}`);

  const rules = dispatcher.exec('nft', 'list ruleset');
  const portsOf = new Map(
    [...rules.matchAll(/(\d+) : (\d+)/g)].map(([, own, port]) => [Number(own), Number(port)]),
  );
  const relayed = [...rules.matchAll(/(\d+) : (\d+\.\S+\d)/g)].flatMap(([, own, host = '']) => {
    const kind = Number(own) % 2;
    // The helper takes the next lower port for RTP if that is odd (RFC 3550 section 11).
    const port = ((portsOf.get(Number(own) ^ 2) ?? 0) - kind) & ~1;
    return [`${address}:${own}`, `${host}:${port + kind}`];
  });
  equal(relayed.length, 2 * 4);
  deepEqual(relayed.sort(), expected.sort());
});

it('a SIP server answers directly, and the kernel notes that the caller is heard', async () => {
  const sipp = (options: string): unknown =>
    server.start('sipp', ...`-sn uas -nostdin -p 5060 ${options}`.split(' ')).stdout?.resume();
  sipp(`-aa -i ${server.address}`); // sipp has one address, so this one takes the probes
  await inPool(server, `node --address ${address} --dispatcher ${dispatcher.address}`).event('registered');
  sipp(`-i ${address} -mi ${address} -mp 7000 -rtp_echo`);
  await startDispatcher(`--data-plane direct --address ${address}`);
  const echoes = countInput(client, `ip saddr ${address} udp sport 7000`);
  await run(client, `sara call --address ${address}`).event('talking');
  await until(() => echoes() >= 50);
  match(dispatcher.exec('nft', 'list ruleset netdev'), /10\.9\.0\.7 \. 7000 .*expires/);
});

it('a TCP server answers directly', async () => {
  server.start(
    process.execPath,
    '-e',
    "net.createServer((s) => s.on('error', () => {}).pipe(s)).listen(7000)",
  );
  await inPool(server, `node --service tcp:7000 --address ${address}`).event('registered');
  await startDispatcher(`--tcp --address ${address}:7000`);
  const echo = `exec 3<>/dev/tcp/${address}/7000 && echo hello >&3 && head -n 1 <&3`;
  // The dispatcher rejects connections until it knows the server.
  await until(() => client.exec('bash', '-c', `(${echo}) || true`) === 'hello\n');
});
