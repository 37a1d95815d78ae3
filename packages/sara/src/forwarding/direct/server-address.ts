import { isIPv4 } from 'node:net';
import { platform } from 'node:os';
import { silent } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { ProblemLog } from '../../problem-log.ts';
import { Helper } from '../linux/helper-process.ts';
import { lacksAddress } from '../relay/open-socket.ts';

const checkIntervalMs = 1_000;

/**
 * For each line of input, adds the address to the loopback interface, and keeps this machine from telling neighbours that it has it.
 * When its input ends, it restores what was there before. It prints that state, and a successor gets it as arguments.
 */
const script = `set -e
settings=/proc/sys/net/ipv4/conf/all
count() { ip -oneline address show dev lo to "$0/32" | wc -l; }
ignore=\${1:-$(cat $settings/arp_ignore)}
announce=\${2:-$(cat $settings/arp_announce)}
known=\${3:-$(count)}
end() {
  set +e
  if [ $known = 0 ]; then ip address delete "$0/32" dev lo; fi
  echo $ignore > $settings/arp_ignore
  echo $announce > $settings/arp_announce
} 2> /dev/null
trap end EXIT
while read -r line; do
  if [ $ignore = 0 ]; then echo 1 > $settings/arp_ignore; fi
  echo 2 > $settings/arp_announce
  if [ $(count) = 0 ]; then ip address add "$0/32" dev lo; fi
  echo $ignore $announce $known
done`;

/**
 * Gives this machine the address of a dispatcher until this process ends, so that a server here can answer clients in its name. An
 * address that something removes is added again.
 * @param host IPv4 address @throws Error that says what is missing
 */
export async function shareAddress(host: string, log: Log = silent): Promise<void> {
  if (platform() !== 'linux') throw new Error('a server can have the address of a dispatcher on Linux only');
  if (!isIPv4(host)) throw new Error(`a server can have an IPv4 address of a dispatcher only, not ${host}`);
  let helper: Helper | undefined;
  let original: readonly string[] = [];
  const add = async (): Promise<Helper> => {
    if (helper === undefined || helper.hasEnded)
      helper = await Helper.start(script, { args: [host, ...original], answerEnd: /\n/ });
    const answer = await helper.ask('add');
    if (answer === undefined) throw new Error(await helper.ended);
    original = answer.split(' ');
    helper.unref();
    return helper;
  };
  let last = await add().catch((cause: unknown) => {
    const needs = 'which needs iproute2, and root or CAP_NET_ADMIN';
    throw new Error(`cannot give ${host} to this machine, ${needs}: ${messageOf(cause)}`, { cause });
  });
  const problems = new ProblemLog(log, `keep ${host} on this machine`);
  const check = async (): Promise<void> => {
    try {
      if (last.hasEnded || lacksAddress(host)) {
        if (problems.problem === undefined)
          problems.onFailure(last.hasEnded ? `its helper process: ${await last.ended}` : 'it was removed');
        last = await add();
      }
      problems.onSuccess();
    } catch (error) {
      problems.onFailure(error);
    }
    checkLater();
  };
  const checkLater = (): void => void setTimeout(() => void check(), checkIntervalMs).unref();
  checkLater();
}
