import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';

// No timeout can end the connection before the test's own limit.
const start = `import { PoolElement, PoolUser, Registrar } from '${new URL('../../dist/index.js', import.meta.url).href}';
  const options = { registrars: ['10.9.0.1'], timing: { heartbeatIntervalMs: 300_000, heartbeatTimeoutMs: 900_000 } };`;
const server = `const serve = async (session) => { for await (const message of session); };
  await Registrar.start({ asap: '10.9.0.1' });
  await PoolElement.register({ ...options, pool: 'Pool', commits: false, serve, timeoutMs: 300_000 });
  console.log('serving');`;
const client = `const session = await new PoolUser(options).openSession('Pool', { commits: false, timeoutMs: 300_000 });
  session.on('disconnect', ({ reason }) => console.log(reason));`;

test.skipIf(lacks(whyNoNetworks(), missingProgram('nft', 'ss')))(
  'without ICMP errors, a client learns from the lifeline that a server on its host was killed',
  async () => {
    const lan = new Lan();
    onTestFinished(() => lan.close());
    const host = lan.machine(1);
    host.exec(
      'nft',
      'add table ip t { chain in { type filter hook input priority 0; meta l4proto icmp drop; }; }',
    );
    let output = '';
    const run = (text: string) => {
      const child = host.start(process.execPath, '--input-type=module', '-e', start + text);
      child.stdout?.on('data', (line) => (output += String(line)));
      return child;
    };
    const serving = run(server);
    await until(() => expect(output).toBe('serving\n'));
    const { pid } = run(client);
    // One lifeline leads to the server, and one to the registrar. Both must have been accepted.
    await until(() => {
      const connections = host.exec('ss', '-Htnp', 'state', 'established').trim().split('\n');
      expect(connections.filter((line) => line.includes(`pid=${pid},`))).toHaveLength(2);
      expect(connections.filter((line) => !line.includes('pid='))).toEqual([]);
    });
    serving.kill('SIGKILL');
    await until(() => expect(output).toBe('serving\nlost\n'));
  },
);
