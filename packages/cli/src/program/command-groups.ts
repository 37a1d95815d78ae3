import type { CommandMaker } from './define-command.ts';

/** What the program knows of a command without loading it. */
export interface CommandEntry {
  readonly name: string;
  /** Its line in `rserpool --help`: at most 63 characters, so that it fits 80 columns. */
  readonly summary: string;
  readonly load: () => Promise<CommandMaker>;
}

/** Every command under its heading in `rserpool --help`, in the README's order. A command exists only if it stands here. */
export const commandGroups: Readonly<Record<string, readonly CommandEntry[]>> = {
  'Run and secure a pool': [
    {
      name: 'registrar',
      summary: 'run a registrar, where servers register and clients find them',
      load: async () => (await import('../commands/registrar.ts')).registrarCommand,
    },
    {
      name: 'serve',
      summary: 'run a server with a built-in service, such as echo',
      load: async () => (await import('../commands/serve.ts')).serveCommand,
    },
    {
      name: 'call',
      summary: 'call a method of a pool, and print the result',
      load: async () => (await import('../commands/call.ts')).callCommand,
    },
    {
      name: 'drain',
      summary: 'take servers out of service, or put them back',
      load: async () => (await import('../commands/drain.ts')).drainCommand,
    },
    {
      name: 'keys',
      summary: 'make and renew the credentials for mutual TLS and roles',
      load: async () => (await import('../commands/keys.ts')).keysCommand,
    },
  ],
  'Look at a pool': [
    {
      name: 'dump',
      summary: 'list the pools, servers and peers that a registrar knows',
      load: async () => (await import('../commands/dump.ts')).dumpCommand,
    },
    {
      name: 'top',
      summary: 'watch pools, servers and their load in the terminal',
      load: async () => (await import('../commands/top.ts')).topCommand,
    },
    {
      name: 'dashboard',
      summary: 'watch registrars, servers and clients in a browser',
      load: async () => (await import('../commands/dashboard.ts')).dashboardCommand,
    },
    {
      name: 'status',
      summary: 'show the reports that processes send with --status-server',
      load: async () => (await import('../commands/status.ts')).statusCommand,
    },
    {
      name: 'decode',
      summary: 'print the RSerPool messages of a packet capture',
      load: async () => (await import('../commands/decode.ts')).decodeCommand,
    },
    {
      name: 'wireshark',
      summary: 'set up Wireshark to show the traffic of a pool',
      load: async () => (await import('../commands/wireshark.ts')).wiresharkCommand,
    },
  ],
  'Use pools with programs in any language': [
    {
      name: 'register',
      summary: 'keep an existing server in a pool while it is healthy',
      load: async () => (await import('../commands/register.ts')).registerCommand,
    },
    {
      name: 'proxy',
      summary: 'balance HTTP or TCP among the servers of a pool',
      load: async () => (await import('../commands/proxy.ts')).proxyCommand,
    },
    {
      name: 'dns',
      summary: 'answer DNS queries with the servers of pools',
      load: async () => (await import('../commands/dns.ts')).dnsCommand,
    },
    {
      name: 'gateway',
      summary: 'let HTTP clients list servers and call their methods',
      load: async () => (await import('../commands/gateway.ts')).gatewayCommand,
    },
    {
      name: 'resolve',
      summary: 'print the address of a server of a pool',
      load: async () => (await import('../commands/resolve.ts')).resolveCommand,
    },
  ],
  'Run jobs': [
    {
      name: 'run',
      summary: "run GNU parallel's command lines on many machines",
      load: async () => (await import('../commands/run.ts')).runCommand,
    },
  ],
  'Balance phone calls and video streams': [
    {
      name: 'sara',
      summary: 'run SARA, a SIP and RTSP balancer whose calls outlive it',
      load: async () => (await import('../commands/sara.ts')).saraCommand,
    },
  ],
  'Simulate pools': [
    {
      name: 'sim',
      summary: 'compare policies for selecting servers, or reproduce papers',
      load: async () => (await import('../commands/sim.ts')).simCommand,
    },
  ],
  'Try it out': [
    {
      name: 'demo',
      summary: 'start a pool of real processes, and kill some of them',
      load: async () => (await import('../commands/demo.ts')).demoCommand,
    },
    {
      name: 'live',
      summary: 'play with a pool that runs in a browser page',
      load: async () => (await import('../commands/live.ts')).liveCommand,
    },
    {
      name: 'ping',
      summary: 'ping a pool, and report replies, losses and failovers',
      load: async () => (await import('../commands/ping.ts')).pingCommand,
    },
    {
      name: 'terminal',
      summary: 'send lines to a pool, and print the replies',
      load: async () => (await import('../commands/terminal.ts')).terminalCommand,
    },
    {
      name: 'fractal',
      summary: 'let the servers of a pool compute a picture',
      load: async () => (await import('../commands/fractal.ts')).fractalCommand,
    },
  ],
  'Do research': [
    {
      name: 'calcapp',
      summary: 'put a synthetic workload on a pool, and report handling times',
      load: async () => (await import('../commands/calcapp.ts')).calcAppCommand,
    },
    {
      name: 'measure',
      summary: 'compare least-used with least-used-dpf on real sockets',
      load: async () => (await import('../commands/measure.ts')).measureCommand,
    },
    {
      name: 'world',
      summary: 'simulate the failures of a scenario file, and check the result',
      load: async () => (await import('../commands/world.ts')).worldCommand,
    },
  ],
  'Get help': [
    {
      name: 'completion',
      summary: 'print a completion script for bash, zsh or fish',
      load: async () => (await import('../commands/completion.ts')).completionCommand,
    },
  ],
};
