import { hash } from 'node:crypto';
import type { Program } from './programs.ts';
import { runProgram } from './run-program.ts';
import type { Library, Setting } from './run-program.ts';

export type Libraries = Readonly<Record<'today' | '0.5.0' | '0.6.0' | '0.7.0', Library>>;
type Pair = readonly [client: keyof Libraries, server: keyof Libraries];

interface Comparison {
  readonly tested: Pair;
  /** A program that is right with one of these must be right with the tested pair. */
  readonly references: readonly Pair[];
}

const sameVersion: Comparison = {
  tested: ['today', 'today'],
  references: [
    ['0.7.0', '0.7.0'],
    ['0.6.0', '0.6.0'],
    ['0.5.0', '0.5.0'],
  ],
};

/** With an older peer on either side, this tree must do as well as the last two releases do. */
const mixedVersions = (['0.5.0', '0.6.0', '0.7.0'] as const).flatMap((peer): Comparison[] => {
  const replaced = peer === '0.7.0' ? [peer] : (['0.7.0', '0.6.0'] as const);
  return [
    { tested: ['today', peer], references: replaced.map((client) => [client, peer]) },
    { tested: [peer, 'today'], references: replaced.map((server) => [peer, server]) },
  ];
});

export interface Verdict {
  readonly result: 'right' | 'wrong on the releases too' | 'broken';
  readonly text: string;
}

export type Versions = 'same' | 'mixed';

/** Each program gets one transport and one comparison, which `turn` shifts. */
function settingOf(
  { name }: Program,
  versions: Versions,
  turn: number,
): Comparison & Pick<Setting, 'transport'> {
  const comparisons = versions === 'mixed' ? mixedVersions : [sameVersion];
  const settings = (['sctp-udp', 'tcp'] as const).flatMap((transport) =>
    comparisons.map((comparison) => ({ ...comparison, transport })),
  );
  const setting = settings[(turn + hash('sha256', name, 'buffer').readUInt8()) % settings.length];
  if (setting === undefined) throw new Error('There is no setting to run programs in.');
  return setting;
}

export async function compare(
  program: Program,
  libraries: Libraries,
  versions: Versions,
  turn: number,
): Promise<Verdict> {
  const { tested, references, transport } = settingOf(program, versions, turn);
  const faultsWith = ([client, server]: Pair): Promise<string[]> =>
    runProgram(program, { client: libraries[client], server: libraries[server], transport });
  const faults = await faultsWith(tested);
  const text = `${program.name} over ${transport}, ${tested.join(' to ')}: ${faults.join(', ')}`;
  if (faults.length === 0) return { result: 'right', text };
  for (const pair of references)
    if ((await faultsWith(pair)).length === 0)
      return { result: 'broken', text: `${text}; right with ${pair.join(' to ')}` };
  return { result: 'wrong on the releases too', text };
}
