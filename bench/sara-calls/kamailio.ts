import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Subprocess } from '@rserpool/runtime/subprocess';

const quiet = { stdout: 'ignore', stderr: 'ignore' } as const;
const control = '127.0.0.1:25090';
const mediaSettings = `
loadmodule "rtpengine.so"
modparam("rtpengine", "rtpengine_sock", "udp:${control}")
onreply_route { if (has_body("application/sdp")) rtpengine_answer(); }`;
/** In user space, and with no log line for each call. */
const rtpengineOptions = `-f -E -L 3 --config-file=none --table=-1 --delete-delay=0 -i 127.0.0.1 -n ${control}`;

/** A stateful proxy that gives each call to a server by its Call-ID, and stays on the way of its other requests, as SARA does. With rtpengine, it relays media too. */
const configuration = (port: number, directory: string, hasMedia: boolean): string => `
debug=0
log_stderror=yes
children=1
disable_tcp=yes
listen=udp:127.0.0.1:${port}
loadmodule "tm.so"
loadmodule "sl.so"
loadmodule "rr.so"
loadmodule "pv.so"
loadmodule "maxfwd.so"
loadmodule "siputils.so"
loadmodule "textops.so"
loadmodule "dispatcher.so"
modparam("dispatcher", "list_file", "${directory}/servers")
${hasMedia ? mediaSettings : ''}
request_route {
  ${hasMedia ? 'if (is_method("INVITE|BYE")) rtpengine_manage();' : ''}
  if (!mf_process_maxfwd_header("70")) { sl_send_reply("483", "Too Many Hops"); exit; }
  if (has_totag()) { if (loose_route() || t_check_trans()) t_relay(); exit; }
  if (is_method("CANCEL")) { if (t_check_trans()) t_relay(); exit; }
  t_check_trans();
  record_route();
  if (!ds_select_dst("1", "0")) { sl_send_reply("503", "Service Unavailable"); exit; }
  t_relay();
}
`;

export interface Kamailio {
  /** Processor time of all of its processes, in milliseconds. */
  cpuMs(): number;
  stop(): Promise<void>;
}

export async function startKamailio(
  port: number,
  servers: readonly number[],
  directory: string,
  hasMedia: boolean,
): Promise<Kamailio> {
  const engines = hasMedia ? [new Subprocess(['rtpengine', ...rtpengineOptions.split(' ')], quiet)] : [];
  if (hasMedia) await sleep(1_500); // Kamailio gives up one that does not answer at its start
  writeFileSync(join(directory, 'servers'), servers.map((server) => `1 sip:127.0.0.1:${server}\n`).join(''));
  writeFileSync(join(directory, 'kamailio.cfg'), configuration(port, directory, hasMedia));
  const options = ['-f', join(directory, 'kamailio.cfg'), '-DD', '-E', '-m', '512', '-w', directory];
  const child = new Subprocess(['kamailio', ...options, '-Y', directory], quiet);
  return {
    cpuMs: () => {
      const pid = String(child.pid);
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').trim().split(' ');
      return [pid, ...children, ...engines.map((engine) => String(engine.pid))].reduce(
        (sum, each) => sum + cpuMsOf(each),
        0,
      );
    },
    stop: async () => {
      await Promise.all([child.stop('SIGTERM'), ...engines.map((engine) => engine.stop('SIGKILL'))]);
    },
  };
}

/** Linux counts it in hundredths of a second: fields 14 and 15 of proc_pid_stat(5). */
function cpuMsOf(pid: string): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}
