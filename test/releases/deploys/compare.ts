import type { Program } from './programs.ts';
import { runProgram } from './run-program.ts';
import type { Library, Setting } from './run-program.ts';

export type Libraries = Readonly<Record<'today' | '0.5.0' | '0.6.0', Library>>;
type Pair = readonly [client: keyof Libraries, server: keyof Libraries];

interface Comparison {
  readonly tested: Pair;
  /** A program that is right with one of these must be right with the tested pair. */
  readonly references: readonly Pair[];
}

export const sameVersion: Comparison = {
  tested: ['today', 'today'],
  references: [
    ['0.6.0', '0.6.0'],
    ['0.5.0', '0.5.0'],
  ],
};

/** With an older peer on either side, this tree must do as well as 0.6.0 does. */
export const mixedVersions = (['0.5.0', '0.6.0'] as const).flatMap((peer): Comparison[] => [
  { tested: ['today', peer], references: [['0.6.0', peer]] },
  { tested: [peer, 'today'], references: [[peer, '0.6.0']] },
]);

export interface Verdict {
  readonly result: 'right' | 'wrong on the releases too' | 'broken';
  readonly text: string;
}

export async function compare(
  program: Program,
  { tested, references }: Comparison,
  libraries: Libraries,
  transport: Setting['transport'],
): Promise<Verdict> {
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
