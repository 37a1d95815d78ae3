import { hash } from 'node:crypto';
import type { Program } from './programs.ts';
import { runProgram } from './run-program.ts';
import type { Library, Setting } from './run-program.ts';

export type Libraries = Readonly<Record<'today' | 'released', Library>>;
type Pair = readonly [client: keyof Libraries, server: keyof Libraries];

const testedPairs: Readonly<Record<Versions, readonly Pair[]>> = {
  same: [['today', 'today']],
  mixed: [
    ['today', 'released'],
    ['released', 'today'],
  ],
};

export interface Verdict {
  readonly result: 'right' | 'wrong on the release too' | 'broken';
  readonly text: string;
}

export type Versions = 'same' | 'mixed';

/** Each program gets one transport and one pair, which `turn` shifts. */
function settingOf(
  { name }: Program,
  versions: Versions,
  turn: number,
): { readonly tested: Pair } & Pick<Setting, 'transport'> {
  const settings = (['sctp-udp', 'tcp'] as const).flatMap((transport) =>
    testedPairs[versions].map((tested) => ({ tested, transport })),
  );
  const setting = settings[(turn + hash('sha256', name, 'buffer').readUInt8()) % settings.length];
  if (setting === undefined) throw new Error('There is no setting to run programs in.');
  return setting;
}

/** A program that is right on the last release must be right with the tested pair. */
export async function compare(
  program: Program,
  libraries: Libraries,
  versions: Versions,
  turn: number,
): Promise<Verdict> {
  const { tested, transport } = settingOf(program, versions, turn);
  const faultsWith = ([client, server]: Pair): Promise<string[]> =>
    runProgram(program, { client: libraries[client], server: libraries[server], transport });
  const faults = await faultsWith(tested);
  const text = `${program.name} over ${transport}, ${tested.join(' to ')}: ${faults.join(', ')}`;
  if (faults.length === 0) return { result: 'right', text };
  if ((await faultsWith(['released', 'released'])).length === 0)
    return { result: 'broken', text: `${text}; right on the release` };
  return { result: 'wrong on the release too', text };
}
