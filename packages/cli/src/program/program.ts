import { createRequire } from 'node:module';
import { Command } from 'commander';
import { drainCommand } from '../commands/drain.ts';
import { keysCommand } from '../commands/keys.ts';
import { exitCodeMeanings } from '../exit-code.ts';
import { calcAppCommand } from '../commands/calcapp.ts';
import { callCommand } from '../commands/call.ts';
import { completionCommand } from '../commands/completion.ts';
import { dashboardCommand } from '../commands/dashboard.ts';
import { decodeCommand } from '../commands/decode.ts';
import { demoCommand } from '../commands/demo.ts';
import { dnsCommand } from '../commands/dns.ts';
import { dumpCommand } from '../commands/dump.ts';
import { fractalCommand } from '../commands/fractal.ts';
import { gatewayCommand } from '../commands/gateway.ts';
import { liveCommand } from '../commands/live.ts';
import { measureCommand } from '../commands/measure.ts';
import { pingCommand } from '../commands/ping.ts';
import { proxyCommand } from '../commands/proxy.ts';
import { registerCommand } from '../commands/register.ts';
import { registrarCommand } from '../commands/registrar.ts';
import { resolveCommand } from '../commands/resolve.ts';
import { runCommand } from '../commands/run.ts';
import { saraCommand } from '../commands/sara.ts';
import { serveCommand } from '../commands/serve.ts';
import { simCommand } from '../commands/sim.ts';
import { statusCommand } from '../commands/status.ts';
import { terminalCommand } from '../commands/terminal.ts';
import { topCommand } from '../commands/top.ts';
import { wiresharkCommand } from '../commands/wireshark.ts';
import { worldCommand } from '../commands/world.ts';
import type { CommandMaker } from './define-command.ts';

const commands: readonly CommandMaker[] = [
  registrarCommand,
  serveCommand,
  registerCommand,
  proxyCommand,
  dnsCommand,
  gatewayCommand,
  resolveCommand,
  callCommand,
  pingCommand,
  terminalCommand,
  fractalCommand,
  calcAppCommand,
  runCommand,
  saraCommand,
  keysCommand,
  drainCommand,
  dumpCommand,
  statusCommand,
  topCommand,
  dashboardCommand,
  decodeCommand,
  wiresharkCommand,
  liveCommand,
  demoCommand,
  worldCommand,
  simCommand,
  measureCommand,
  completionCommand,
];

/** The whole command line interface. `finish` receives the exit code of the command. */
export function buildProgram(finish: (code: number) => void): Command {
  const program = new Command('rserpool')
    .description(
      'Reliable Server Pooling (RFC 5351-5356): find servers, balance them, and survive their failures',
    )
    .version(versionText(), '-V, --version', 'show the version')
    .exitOverride()
    .enablePositionalOptions() // so that the options of a program that `run` starts stay its own
    .showHelpAfterError('(see --help)')
    .addHelpText('after', exitCodeText());
  for (const make of commands) program.addCommand(make(finish));
  return program;
}

function versionText(): string {
  const { version } = createRequire(import.meta.url)('#package.json') as {
    readonly version: string;
  };
  return `rserpool ${version} (Node.js ${process.version}, SCTP in UDP unless --transport says otherwise)`;
}

const settingsText = [
  'Options can also be set by environment variables, or in a file (--config): --max-sessions 4 is RSERPOOL_MAX_SESSIONS=4,',
  'or max-sessions: 4. Separate several values by spaces: RSERPOOL_REGISTRAR="10.1.1.1 10.1.1.2".',
  'The command line takes precedence over the environment, and the environment over the file.',
  'Give times a unit: 500ms, 10s, 5m, 1h. A bare number is milliseconds or seconds, as the help of each option says.',
];

function exitCodeText(): string {
  const rows = exitCodeMeanings.map(([code, meaning]) => `  ${String(code).padEnd(4)} ${meaning}`);
  return ['', ...settingsText, '', 'Exit codes:', ...rows].join('\n');
}
