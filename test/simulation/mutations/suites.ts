import { callMutations } from './call-mutations.ts';
import { choiceMutations } from './choice-mutations.ts';
import { clientMutations } from './client-mutations.ts';
import { commitMutations } from './commit-mutations.ts';
import { failureMutations } from './failure-mutations.ts';
import { handlespaceMutations } from './handlespace-mutations.ts';
import type { Mutation } from './mutation.ts';
import { namedMutations } from './named-mutations.ts';
import { overloadMutations } from './overload-mutations.ts';
import { partitionMutations } from './partition-mutations.ts';
import { registrarMutations } from './registrar-mutations.ts';
import { roamingMutations } from './roaming-mutations.ts';
import { pauseMutations } from './pause-mutations.ts';
import { rpcStepMutations } from './rpc-step-mutations.ts';
import { saraMutations } from './sara-mutations.ts';
import { sctpAssociationMutations } from './sctp-association-mutations.ts';
import { sctpDataMutations } from './sctp-data-mutations.ts';
import { sctpExtensionMutations } from './sctp-extension-mutations.ts';
import { sctpPaceMutations } from './sctp-pace-mutations.ts';
import { sctpRecoveryMutations } from './sctp-recovery-mutations.ts';
import { sessionMutations } from './session-mutations.ts';
import { stepMutations } from './step-mutations.ts';
import { stopMutations } from './stop-mutations.ts';

/** Mutations of one package's engines, and the worlds that must catch them. */
export interface MutationSuite {
  /** Below `packages`. */
  readonly package: string;
  readonly mutations: readonly Mutation[];
  /** Which worlds try-mutation.mjs runs. */
  readonly worlds:
    | 'mixed'
    | 'partitions'
    | 'failures'
    | 'sctp'
    | 'calls'
    | 'commits'
    | 'steps'
    | 'named'
    | 'overload'
    | 'sara'
    | 'roaming';
  /** Of a world: virtual minutes with faults of a mixed world, seconds of a world of calls, commits, steps or named sessions, faults of a world of SARA; for SCTP, a factor. */
  readonly length: number;
  /** Worlds that a mutation may survive before it counts as not caught. */
  readonly seeds: number;
}

export const poolSuite: MutationSuite = {
  package: 'pool-engine',
  mutations: [...handlespaceMutations, ...registrarMutations, ...clientMutations, ...sessionMutations],
  worlds: 'mixed',
  length: 3,
  seeds: 500,
};

export const commitSuite: MutationSuite = {
  package: 'pool-engine',
  mutations: commitMutations,
  worlds: 'commits',
  length: 40,
  seeds: 100,
};

/** Its seeds enumerate all sets of cut links, first with sessions and then with calls. */
export const partitionSuite: MutationSuite = {
  package: 'pool-engine',
  mutations: partitionMutations,
  worlds: 'partitions',
  length: 1,
  seeds: 1_024,
};

/** Its seeds enumerate the rows of the failure table, each with every virtual client. */
export const failureSuite: MutationSuite = {
  package: 'pool-engine',
  mutations: failureMutations,
  worlds: 'failures',
  length: 1,
  seeds: 60,
};

export const sctpSuite: MutationSuite = {
  package: 'sctp',
  mutations: [
    ...sctpAssociationMutations,
    ...sctpDataMutations,
    ...sctpRecoveryMutations,
    ...sctpPaceMutations,
    ...sctpExtensionMutations,
  ],
  worlds: 'sctp',
  length: 1,
  seeds: 2_000,
};

export const callSuite: MutationSuite = {
  package: 'rpc-engine',
  mutations: [...callMutations, ...choiceMutations, ...pauseMutations],
  worlds: 'calls',
  length: 40,
  seeds: 300,
};

export const stepSuite: MutationSuite = {
  package: 'rpc-engine',
  mutations: [...stepMutations, ...rpcStepMutations, ...stopMutations],
  worlds: 'steps',
  length: 3,
  seeds: 500,
};

export const namedSuite: MutationSuite = {
  package: 'rpc-engine',
  mutations: namedMutations,
  worlds: 'named',
  length: 10,
  seeds: 600,
};

export const overloadSuite: MutationSuite = {
  package: 'rpc-engine',
  mutations: overloadMutations,
  worlds: 'overload',
  length: 1,
  seeds: 100,
};

export const roamingSuite: MutationSuite = {
  package: 'sara',
  mutations: roamingMutations,
  worlds: 'roaming',
  length: 6,
  seeds: 100,
};

export const saraSuite: MutationSuite = {
  package: 'sara',
  mutations: saraMutations,
  worlds: 'sara',
  length: 25,
  seeds: 1_000,
};
