import { exec } from 'node:child_process';
import { addressText, parseServiceAddress } from 'rserpool';
import { portProblem, type ServerAddress } from 'rserpool/internal';
import { CommandError, ExitCode } from './exit-code.ts';

const timeoutMs = 5_000;
const maxOutputLength = 200;

/**
 * How to see whether a server on this machine works.
 * @param command succeeds while it does; default: its port is open
 * @returns the check, which rejects with the cause of a failure
 * @throws RSerPoolError invalid-argument, CommandError usage
 */
export function serverCheck(
  service: string,
  command: string | undefined,
): (server: ServerAddress) => Promise<true> {
  const { protocol } = parseServiceAddress(service, '<server>');
  if (command !== undefined) return (server) => passes(commandProblem(command, server));
  if (protocol !== 'sctp') return (server) => passes(portProblem(protocol, server, timeoutMs));
  throw new CommandError(ExitCode.usage, '--check: SCTP ports cannot be checked without a command');
}

async function passes(finding: Promise<string | undefined>): Promise<true> {
  const problem = await finding;
  if (problem === undefined) return true;
  throw new Error(`the server does not pass its check: ${problem}`);
}

function commandProblem(command: string, { host, port }: ServerAddress): Promise<string | undefined> {
  const env = { ...process.env, RSERPOOL_SERVER_HOST: host, RSERPOOL_SERVER_PORT: String(port) };
  return new Promise((resolve) => {
    exec(command, { env, timeout: timeoutMs, killSignal: 'SIGKILL' }, (error, _output, errors) => {
      const failure = `the command for ${addressText({ addresses: [host], port })} failed (${String(error?.code ?? error?.signal)})`;
      resolve(error === null ? undefined : `${failure} ${errors.trim().slice(0, maxOutputLength)}`.trim());
    });
  });
}
