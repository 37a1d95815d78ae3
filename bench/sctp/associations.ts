import { median } from '../measures.ts';
import { runOurs, runUsrsctp } from './association-runs.ts';
import type { AssociationsRun, Opened } from './association-runs.ts';
import { report, reportFigure, round } from './report.ts';
import { usrsctp } from './usrsctp.ts';

const associations = 1_000;

/** 1,000 associations set up between two processes, and 1,000 more; usrsctp for comparison. */
export async function measureAssociations(isShort: boolean): Promise<void> {
  const ways: Readonly<Record<string, () => Promise<AssociationsRun>>> = {
    sctp: () => runOurs(associations),
    ...(typeof usrsctp === 'string' ? {} : { usrsctp: () => runUsrsctp(associations) }),
  };
  const runs = new Map<string, AssociationsRun[]>(Object.keys(ways).map((transport) => [transport, []]));
  for (let left = isShort ? 1 : 5; left > 0; left -= 1) {
    for (const [transport, run] of Object.entries(ways)) runs.get(transport)?.push(await run());
  }
  const setUpMs = (transport: string, turn: 0 | 1): number =>
    median((runs.get(transport) ?? []).map((opened) => opened[turn].clientCpuMs + opened[turn].serverCpuMs));
  if (runs.has('usrsctp')) {
    reportFigure(
      'first 1,000 associations: CPU, times usrsctp',
      setUpMs('sctp', 0) / setUpMs('usrsctp', 0),
      '<= 3',
    );
    reportFigure(
      'next 1,000 associations: CPU, times usrsctp',
      setUpMs('sctp', 1) / setUpMs('usrsctp', 1),
      '<= 3',
    );
  }
  for (const [transport, results] of runs) {
    reportSetUp(
      transport,
      'new',
      results.map((opened) => opened[0]),
    ); // code is not compiled yet
    reportSetUp(
      transport,
      'used',
      results.map((opened) => opened[1]),
    );
  }
}

function reportSetUp(transport: string, processes: 'new' | 'used', opened: readonly Opened[]): void {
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
