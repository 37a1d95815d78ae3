import { expect, test } from 'vitest';
import { runCallWorld } from './call-world.ts';
import { runPoisonWorld } from './poison-world.ts';
import { runRoamingWorld } from './roaming-world.ts';

/** `SARA_WORLDS=1000 npx vitest run packages/sara/test/call-world` looks for more. */
const worlds = Number(process.env['SARA_WORLDS'] ?? 4);
const firstSeed = Number(process.env['SARA_SEED'] ?? 1);

test(
  'whatever dies or sleeps, calls of living servers go on, and nothing is left behind',
  async () => {
    const problems: string[] = [];
    let answered = 0;
    const scripts = new Set<string>();
    const answers = new Set<string>();
    const deskEvents = new Set<string>();
    for (let seed = firstSeed; seed < firstSeed + worlds; seed++) {
      const world = await runCallWorld(seed).catch((error: unknown) => void problems.push(String(error)));
      answered += world?.answered ?? 0;
      for (const name of world?.finishedScripts ?? []) scripts.add(name);
      for (const answer of world?.officeAnswers ?? []) answers.add(answer);
      for (const event of world?.deskEvents ?? []) deskEvents.add(event);
    }
    expect(problems).toEqual([]);
    expect(answered / worlds).toBeGreaterThan(30);
    expect(scripts.size).toBe(8);
    const outcomes = ['INVITE 430', 'INVITE 486', 'MESSAGE 200', 'MESSAGE 430'];
    expect([...answers].sort()).toEqual(
      ['tcp', 'ws', 'wss'].flatMap((transport) => outcomes.map((outcome) => `${transport} ${outcome}`)),
    );
    expect([...deskEvents].sort()).toEqual([
      'notified after a restart',
      'refused on a new connection',
      'told on TCP',
      'told on UDP',
    ]);
  },
  120_000 + 3_000 * worlds,
);

test(
  'an INVITE that kills its servers spares the third, whose calls go on',
  async () => {
    const kills = new Set<number>();
    for (let seed = firstSeed; seed < firstSeed + worlds; seed++)
      for (const count of await runPoisonWorld(seed)) kills.add(count);
    expect(Math.max(...kills)).toBe(2);
  },
  120_000 + 3_000 * worlds,
);

test(
  'phones that roam get their own messages, and only calls that go on count',
  async () => {
    const states = new Set<string>();
    for (let seed = firstSeed; seed < firstSeed + Math.ceil(worlds / 4); seed++)
      for (const { state } of (await runRoamingWorld(seed)).roamingPhones.values()) states.add(state);
    expect([...states].sort()).toEqual(['call discarded', 'got BYE', 'idle', 'tab closed', 'talking']);
  },
  120_000 + 3_000 * worlds,
);
