import { calcAppCommand } from '../commands/calcapp.ts';
import { callCommand } from '../commands/call.ts';
import { completionCommand } from '../commands/completion.ts';
import { dashboardCommand } from '../commands/dashboard.ts';
import { decodeCommand } from '../commands/decode.ts';
import { demoCommand } from '../commands/demo.ts';
import { dnsCommand } from '../commands/dns.ts';
import { drainCommand } from '../commands/drain.ts';
import { dumpCommand } from '../commands/dump.ts';
import { fractalCommand } from '../commands/fractal.ts';
import { gatewayCommand } from '../commands/gateway.ts';
import { keysCommand } from '../commands/keys.ts';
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

/**
 * Every command under its heading in `rserpool --help`, with the line that describes it there. A command exists only if it stands
 * here. The order is the README's, and a line has at most 63 characters, so that it fits 80 columns.
 */
export const commandGroups: Readonly<Record<string, readonly (readonly [CommandMaker, line: string])[]>> = {
  'Run and secure a pool': [
    [registrarCommand, 'run a registrar, where servers register and clients find them'],
    [serveCommand, 'run a server with a built-in service, such as echo'],
    [callCommand, 'call a method of a pool, and print the result'],
    [drainCommand, 'take servers out of service, or put them back'],
    [keysCommand, 'make and renew the credentials for mutual TLS and roles'],
  ],
  'Look at a pool': [
    [dumpCommand, 'list the pools, servers and peers that a registrar knows'],
    [topCommand, 'watch pools, servers and their load in the terminal'],
    [dashboardCommand, 'watch registrars, servers and clients in a browser'],
    [statusCommand, 'show the reports that processes send with --status-server'],
    [decodeCommand, 'print the RSerPool messages of a packet capture'],
    [wiresharkCommand, 'set up Wireshark to show the traffic of a pool'],
  ],
  'Use pools with programs in any language': [
    [registerCommand, 'keep an existing server in a pool while it is healthy'],
    [proxyCommand, 'balance HTTP or TCP among the servers of a pool'],
    [dnsCommand, 'answer DNS queries with the servers of pools'],
    [gatewayCommand, 'let HTTP clients list servers and call their methods'],
    [resolveCommand, 'print the address of a server of a pool'],
  ],
  'Run jobs': [[runCommand, "run GNU parallel's command lines on many machines"]],
  'Balance phone calls and video streams': [
    [saraCommand, 'run SARA, a SIP and RTSP balancer whose calls outlive it'],
  ],
  'Simulate pools': [[simCommand, 'compare policies for selecting servers, or reproduce papers']],
  'Try it out': [
    [demoCommand, 'start a pool of real processes, and kill some of them'],
    [liveCommand, 'play with a pool that runs in a browser page'],
    [pingCommand, 'ping a pool, and report replies, losses and failovers'],
    [terminalCommand, 'send lines to a pool, and print the replies'],
    [fractalCommand, 'let the servers of a pool compute a picture'],
  ],
  'Do research': [
    [calcAppCommand, 'put a synthetic workload on a pool, and report handling times'],
    [measureCommand, 'compare least-used with least-used-dpf on real sockets'],
    [worldCommand, 'simulate the failures of a scenario file, and check the result'],
  ],
  'Get help': [[completionCommand, 'print a completion script for bash, zsh or fish']],
};
