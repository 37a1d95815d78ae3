import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, startRegistrar } from '@rserpool/testkit/cli-process';
import { onTestFailed, onTestFinished } from 'vitest';

const host = '127.0.0.1';

interface Sipp {
  readonly finish: () => void;
  /** Its exit code, which is 0 if all calls were successful, and what it has printed. */
  readonly result: Promise<readonly [unknown, string]>;
}

interface SippPool {
  readonly call: (options: string) => Sipp;
  readonly dispatcher: (id: number, program?: string) => CliProcess;
}

/** One of sipp's own scenarios. */
function sipp(options: string): Sipp {
  const child = spawn('sipp', [...options.split(' '), '-i', host, '-nostdin', '-recv_timeout', '20s']);
  onTestFinished(() => void child.kill('SIGKILL'));
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (text += String(data)));
  return { finish: () => child.kill('SIGUSR1'), result: once(child, 'close').then(([code]) => [code, text]) };
}

/** Two sipp servers in a pool. */
export async function startPool(): Promise<SippPool> {
  const [sip = 0, first = 0, second = 0, caller = 0, ...servers] = await freePorts(6);
  const { asap } = await startRegistrar();
  await Promise.all(
    servers.map((port) => {
      sipp(`-sn uas -p ${port}`);
      return new CliProcess([
        'register',
        'SipServers',
        `udp:${host}:${port}`,
        '--registrar',
        asap,
        '--json',
      ]).event('registered');
    }),
  );
  return {
    call: (options: string) => sipp(`-sn uac -p ${caller} ${host}:${sip} ${options}`),
    dispatcher: (id: number, program?: string): CliProcess => {
      const [listen, partner] = id === 1 ? [first, second] : [second, first];
      // With --reuse-address, media would take the ports of sipp if they were in its range.
      const line = `sara dispatcher --address ${host}:${sip} --reuse-address --media-ports 61000-65000 --registrar ${asap} --id ${id} --listen ${host}:${listen} --partner ${host}:${partner} --json`;
      const started = new CliProcess(line.split(' '), program === undefined ? {} : { program });
      onTestFinished(() => started.kill('SIGKILL'));
      onTestFailed(() => console.log(`dispatcher ${id}: ${started.stdout}\n${started.stderr}`));
      return started;
    },
  };
}
