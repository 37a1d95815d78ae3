import { median } from '../measures.ts';
import { runOurs, runUsrsctp } from './association-runs.ts';
import type { AssociationsRun, Opened } from './association-runs.ts';
import { report, reportFigure, round } from './report.ts';
import { usrsctp } from './usrsctp.ts';

const associations = 1_000;

/** Opens batches of 1,000 associations between two processes, and with usrsctp for comparison. V8 has optimised the code by the eighth batch. */
export async function measureAssociations(isShort: boolean): Promise<void> {
  const batches = { batches: isShort ? 2 : 8, associations };
  const ways: Readonly<Record<string, () => Promise<AssociationsRun>>> = {
    sctp: () => runOurs(batches),
    ...(typeof usrsctp === 'string' ? {} : { usrsctp: () => runUsrsctp(batches) }),
  };
  const runs = new Map<string, AssociationsRun[]>(Object.keys(ways).map((transport) => [transport, []]));
  for (let left = isShort ? 1 : 5; left > 0; left -= 1) {
    for (const [transport, run] of Object.entries(ways)) runs.get(transport)?.push(await run());
  }
  for (const processes of ['cold', 'warm'] as const) {
    const openedBy = (transport: string): Opened[] =>
      (runs.get(transport) ?? []).map((run) => run[processes]);
    const cpuMs = (transport: string): number =>
      median(openedBy(transport).map(({ clientCpuMs, serverCpuMs }) => clientCpuMs + serverCpuMs));
    for (const transport of runs.keys()) reportSetUp(transport, processes, openedBy(transport));
    if (!runs.has('usrsctp')) continue;
    const target = processes === 'warm' ? '<= 3' : 'none';
    reportFigure(
      `1,000 associations, ${processes}: CPU, times usrsctp`,
      cpuMs('sctp') / cpuMs('usrsctp'),
      target,
    );
  }
}

function reportSetUp(transport: string, processes: keyof AssociationsRun, opened: readonly Opened[]): void {
  const microseconds = (cpuMs: readonly number[]): number => round((median(cpuMs) * 1_000) / associations, 1);
  report('set up', {
    transport,
    associations,
    processes,
    milliseconds: Math.round(median(opened.map(({ elapsedMs }) => elapsedMs))),
    clientMicroseconds: microseconds(opened.map(({ clientCpuMs }) => clientCpuMs)),
    serverMicroseconds: microseconds(opened.map(({ serverCpuMs }) => serverCpuMs)),
  });
}
