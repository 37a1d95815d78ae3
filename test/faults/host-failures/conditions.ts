// Real failures of a host. Each one asks the kernel whether it has taken effect, and throws if it has not.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import {
  descendantsOf,
  descriptorLimit,
  firstFreeDescriptor,
  runsNode,
  setDescriptorLimit,
  spareDescriptor,
  unlessGone,
} from './process-table.ts';
import { LogPipe } from './program-log.ts';
import type { Site } from './site.ts';

export interface Condition {
  /** Brings the failure about. @returns a function that removes its cause */
  begin(site: Site): () => void | Promise<void>;
  readonly durationMs: number;
  /**
   * The registrar of the job that runs meanwhile. A new one makes the program open sockets and write to its log. But it would also
   * hide a program that does not tell its old registrar about a change of the network.
   */
  readonly registrar: 'same' | 'new';
  /** Whether the program starts while the condition holds. It may then end with a message. */
  readonly precedesStartup?: true;
  readonly needsLogFile?: true;
  readonly needsChildren?: true;
}

const killIntervalMs = 100;

/** They are applied in this order to one running program. Those that need a new start are at the ends. */
export const conditions: Readonly<Record<string, Condition>> = {
  'late-address': {
    durationMs: 4_000,
    registrar: 'new',
    precedesStartup: true,
    begin({ host }) {
      host.removeAddresses();
      assert.deepEqual(host.listAddresses(), []);
      return () => host.addAddress(host.address);
    },
  },

  'no-descriptors': {
    durationMs: 4_000,
    registrar: 'new',
    begin({ life: { program } }) {
      const servers = [program.pid, ...descendantsOf(program.pid).filter(runsNode)];
      const usualLimit = descriptorLimit(program.pid);
      for (const pid of servers) unlessGone(() => exhaustDescriptors(pid));
      return () => {
        // A child that has started meanwhile has inherited the limit.
        for (const pid of [program.pid, ...descendantsOf(program.pid)]) restoreLimit(pid, usualLimit);
      };
    },
  },

  'closed-log-pipe': {
    durationMs: 3_000,
    registrar: 'new',
    begin({ life: { log } }) {
      assert(log instanceof LogPipe);
      log.stopReading();
      assert(!log.hasReader(), 'the pipe still has a reader');
      return () => log.startReading();
    },
  },

  'killed-children': {
    durationMs: 3_000,
    registrar: 'same',
    needsChildren: true,
    begin({ life: { program } }) {
      let killed = 0;
      const timer = setInterval(() => {
        for (const pid of descendantsOf(program.pid))
          if (unlessGone(() => process.kill(pid, 'SIGKILL')) === true) killed++;
      }, killIntervalMs);
      return async () => {
        await until(() => killed > 0).finally(() => clearInterval(timer));
      };
    },
  },

  'recreated-interface': {
    durationMs: 0,
    registrar: 'same',
    begin({ host }) {
      const oldIndex = host.interfaceIndex;
      host.deleteInterface();
      host.createInterface();
      assert.notEqual(host.interfaceIndex, oldIndex);
      return () => undefined;
    },
  },

  'missing-interface': {
    durationMs: 4_000,
    registrar: 'same',
    begin({ host }) {
      host.deleteInterface();
      assert(!host.hasInterface(), 'the interface still exists');
      return () => host.createInterface();
    },
  },

  'new-address': {
    durationMs: 0,
    registrar: 'same',
    begin({ host, row }) {
      const oldAddress = host.address;
      const newAddress = host.unusedAddress();
      const keepsOld = row.hasFixedAddress === true;
      host.replaceAddress(keepsOld ? oldAddress : newAddress);
      if (keepsOld) host.addAddress(newAddress);
      assert(host.listAddresses().includes(newAddress), 'the new address is missing');
      assert.equal(host.listAddresses().includes(oldAddress), keepsOld);
      return () => undefined;
    },
  },

  'rejected-sends': {
    durationMs: 13_000, // until the default heartbeat timeout has ended all connections
    registrar: 'same',
    begin({ host }) {
      assert(host.canSend(), 'the host cannot send even without the firewall');
      host.rejectSends();
      assert(!host.canSend(), 'the host can still send');
      return () => host.allowSends();
    },
  },

  'full-disk': {
    durationMs: 4_000,
    registrar: 'new',
    needsLogFile: true,
    begin({ host }) {
      host.fillDisk();
      assert(host.isDiskFull(), 'the disk still has room');
      return () => host.clearDisk();
    },
  },
};

/** The limit lies below the program's sockets, so closing one frees nothing. Only libuv's spare descriptor stays usable. */
function exhaustDescriptors(pid: number): void {
  setDescriptorLimit(pid, Math.min(firstFreeDescriptor(pid), (spareDescriptor(pid) ?? Infinity) + 1));
  assert(descriptorLimit(pid) <= firstFreeDescriptor(pid), 'a descriptor is still free');
}

function restoreLimit(pid: number, limit: number): void {
  try {
    setDescriptorLimit(pid, limit);
  } catch (error) {
    if (unlessGone(() => descriptorLimit(pid)) !== undefined) throw error;
  }
}
