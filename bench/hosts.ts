// Where the two sides of a benchmark run. Loopback flatters SCTP, whose packets grow to 16,000 bytes there.
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';

interface BenchHost {
  readonly address: string;
  /** A command that runs a process there. */
  readonly within: readonly string[];
}

export interface Hosts {
  readonly server: BenchHost;
  readonly client: BenchHost;
}

const thisHost: BenchHost = { address: '127.0.0.1', within: [] };
export const loopback: Hosts = { server: thisHost, client: thisHost };

/** An option of Node. This repository has the optional package koffi, but `npm install rserpool` does not install it. */
export const withoutKoffi = `--import=${new URL('without-koffi.mjs', import.meta.url).href}`;

/** Runs a measurement on two network namespaces with an MTU of 1,500. Without root, it says so and uses loopback. */
export async function onTwoHosts(measure: (hosts: Hosts) => Promise<void>): Promise<void> {
  const reason = whyNoNetworks();
  if (reason !== undefined) {
    console.log(JSON.stringify({ skipped: `two hosts, because ${reason}; these figures are from loopback` }));
    return measure(loopback);
  }
  const lan = new Lan();
  try {
    await measure({ server: lan.machine(1), client: lan.machine(2) });
  } finally {
    await lan.close();
  }
}
