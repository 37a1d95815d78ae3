import type { Log } from '@rserpool/pool';
import { BroadcastSocket } from '@rserpool/transport';
import { mainNameOf } from '../forwarding/linux/interface-names.ts';
import { ProblemLog } from '../problem-log.ts';
import { addressText } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';

/** IEEE 802's Local Experimental EtherType 1. */
const etherType = 0x88b5;
/** The interface may have been recreated. */
const rebindIntervalMs = 1_000;

/** Says on the virtual IP's network that a dispatcher carries its calls. Like ARP, that works when no IP packet gets from one dispatcher to the other. */
export interface AddressBeacon {
  send(): void;
  close(): void;
}

/** @param onHeard a beacon for the same address has come */
export async function openBeacon(
  address: Address,
  interfaceName: string,
  log: Log,
  onHeard: () => void,
): Promise<AddressBeacon> {
  const beacon = Buffer.from(`SARA serves ${addressText(address)}\n`);
  const socket = await BroadcastSocket.open((payload) => {
    if (beacon.equals(payload.subarray(0, beacon.length))) onHeard();
  });
  const problems = new ProblemLog(log, `hear the other dispatcher on ${interfaceName}`);
  const mainName = mainNameOf(interfaceName);
  const bind = (): void => {
    try {
      socket.bind(mainName, etherType);
      problems.onSuccess();
    } catch (error) {
      problems.onFailure(error);
    }
  };
  bind();
  const timer = setInterval(bind, rebindIntervalMs);
  return {
    send: () => socket.send(beacon),
    close() {
      clearInterval(timer);
      socket.close();
    },
  };
}
