import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readStatus } from '@rserpool/sara';
import type { DispatcherStatus } from '@rserpool/sara';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, startRegistrar } from '@rserpool/testkit/cli-process';
import { onTestFailed, onTestFinished } from 'vitest';

export const host = '127.0.0.1';
const kamailioConfiguration = (port: number): string => `listen=udp:${host}:${port}
children=1
auto_aliases=no
${['tm', 'sl', 'rr', 'pv', 'siputils', 'usrloc', 'registrar', 'auth'].map((name) => `loadmodule "${name}"`).join('\n')}
modparam("registrar", "use_path", 1)
modparam("registrar", "path_mode", 0)
modparam("registrar", "gruu_enabled", 0)
request_route {
  if (has_totag() || method == "CANCEL") {
    if (loose_route() || t_check_trans()) t_relay();
    exit;
  }
  if (method == "OPTIONS") { sl_send_reply("200", "OK"); exit; }
  if (!pv_auth_check("$fd", "secret", "0", "0")) { auth_challenge("$fd", "1"); exit; }
  if (method == "REGISTER") { save("location"); exit; }
  if (!lookup("location")) { sl_send_reply("404", "Not Found"); exit; }
  record_route();
  t_on_failure("lost_flow");
  t_relay();
}
failure_route[lost_flow] {
  if (t_check_status("430")) t_reply("480", "Temporarily Unavailable");
}
`;

interface KamailioPool {
  readonly active: CliProcess;
  readonly standby: CliProcess;
  /** Is removed after the test. */
  readonly folder: string;
  /** The URLs of the dispatchers' WebSockets. */
  readonly ws: string;
  readonly wss: string;
  /** Of the dispatcher that began as the standby. */
  standbyStatus(): Promise<DispatcherStatus | undefined>;
}

/** Kamailio with digest authentication behind two dispatchers. @param programs the commands of other releases */
export async function startKamailioPool(
  options: readonly string[],
  programs: { readonly active?: string; readonly standby?: string } = {},
): Promise<KamailioPool> {
  const [sip, tls, ws, wss, server = 0, http = 0, ...partners] = await freePorts(8);
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-browsers-'));
  const [pem, configuration] = [join(folder, 'sara.pem'), join(folder, 'kamailio.cfg')];
  const request = `req -x509 -nodes -newkey rsa:2048 -subj /CN=${host} -keyout -`;
  writeFileSync(pem, execFileSync('openssl', request.split(' '), { stdio: 'pipe' }));
  writeFileSync(configuration, kamailioConfiguration(server));
  const kamailio = spawn('kamailio', ['-DD', '-E', '-f', configuration, '-Y', folder], { stdio: 'ignore' });
  onTestFinished(() => {
    kamailio.kill();
    rmSync(folder, { recursive: true });
  });

  const shared = ['--registrar', (await startRegistrar()).asap, '--json'];
  await new CliProcess(['register', 'SipServers', `udp:${host}:${server}`, ...shared]).event('registered');
  const startDispatcher = (
    index: number,
    program: string | undefined,
    ...more: readonly string[]
  ): CliProcess => {
    const line = `sara dispatcher --address ${host}:${sip} --admission calls --takeover-after 3
      --sip-tls-port ${tls} --sip-ws-port ${ws} --sip-wss-port ${wss}
      --id ${1 + index} --listen ${host}:${partners[index]} --partner ${host}:${partners[1 - index]}`;
    const started = new CliProcess(
      [...line.split(/\s+/), '--sip-tls-certificate', pem, ...shared, ...options, ...more],
      program === undefined ? {} : { program },
    );
    onTestFailed(() => console.log(started.stdout, started.stderr));
    return started;
  };
  const active = startDispatcher(0, programs.active);
  await active.event('active');
  const standby = startDispatcher(1, programs.standby, '--http', `${host}:${http}`);
  await standby.event('standby-ready');

  return {
    active,
    standby,
    folder,
    ws: `ws://${host}:${ws}`,
    wss: `wss://${host}:${wss}`,
    standbyStatus: () => readStatus({ host, port: http }),
  };
}
