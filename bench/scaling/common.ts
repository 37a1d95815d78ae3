// What all processes of the benchmark know.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { cpuMs } from '../measures.ts';

export const networkNames = ['sctp', 'tcp', 'tls'] as const;
export type NetworkName = (typeof networkNames)[number];

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

export const usage = {
  cpuMs,
  /** What V8 knows of, which leaves out the kernel's and OpenSSL's memory. */
  liveBytes(): number {
    collectGarbage();
    collectGarbage(); // the first one frees buffers only in the background
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  },
};
export type Usage = keyof typeof usage;

export type Request =
  | { readonly measure: Usage }
  /** Each client calls until this many servers have answered it. */
  | { readonly meetServers: number }
  /** Each client calls five times a second, and at least once. The answer is the time of the slowest call. */
  | { readonly callForMs: number };
