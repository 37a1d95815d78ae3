// Measures the manual's table of what real players do when their dispatcher fails.
import { readFileSync } from 'node:fs';
import type { Interface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { missingPlayers, missingRtspServer, Player, playerKinds, startRtspServer } from './rtsp-players.ts';
import type { PlayerKind, ServerHabit } from './rtsp-players.ts';
import { address, Site } from './site.ts';

const faults = ['SIGKILL', 'SIGTERM', 'cable'] as const;
/** A player that has neither data nor ended after this time is frozen. */
const silenceLimitMs = 10_000;
/** A stream with a longer pause at the end of a scenario has not continued. */
const pauseLimitMs = 2_000;

interface Setup {
  readonly habit: ServerHabit;
  readonly dispatcher: string;
  readonly node: string;
  readonly watchMs: number;
}

/** By their names in the table. */
const setups: Record<string, Setup> = {
  // Longer than the server's timeout of 60 s, so players have sent a keep-alive.
  Relay: { habit: 'keeps', dispatcher: '', node: '', watchMs: 75_000 },
  Direct: {
    habit: 'keeps',
    dispatcher: ' --data-plane direct',
    node: `--address ${address}`,
    watchMs: 15_000,
  },
};

function outcomeOf({ endedAtMs, exitCode, silenceMs }: Player): string {
  if (silenceMs > silenceLimitMs) return 'freezes';
  if (endedAtMs === undefined) return silenceMs < pauseLimitMs ? 'continues' : 'stalls';
  return exitCode === 0 ? 'exit 0' : 'error';
}

/** Tries again while the dispatcher rejects new sessions, as it does on a busy machine. */
async function startPlayer(kind: PlayerKind, site: Site, serverLines: Interface): Promise<Player> {
  const player = new Player(kind, site, serverLines);
  await until(() => player.dataAtMs > 0 || player.endedAtMs !== undefined);
  if (player.dataAtMs > 0) return player;
  expect(player.log, kind.name).toContain('Not Enough Bandwidth');
  await sleep(pauseLimitMs);
  return startPlayer(kind, site, serverLines);
}

/** Runs all players through one pair. @returns their outcomes */
async function measure(
  { habit, dispatcher, node, watchMs }: Setup,
  fault: (typeof faults)[number],
): Promise<string[]> {
  const site = await Site.start();
  const serverLines = await startRtspServer(site, habit, node);
  const [active, standby] = await site.startPair(`--rtsp --address ${address} --interface eth0${dispatcher}`);
  const players: Player[] = [];
  for (const kind of playerKinds) players.push(await startPlayer(kind, site, serverLines));
  await sleep(pauseLimitMs);
  expect(players.map(outcomeOf)).toEqual(players.map(() => 'continues'));
  if (fault === 'cable') site.machines[0].plug('down');
  else active.kill(fault);
  await Promise.all([standby.event('active'), sleep(watchMs)]);
  return players.map(outcomeOf);
}

/** The cells of the manual's table, by the player's name and then by the column's. */
function printedTable(): Map<string, Map<string, string>> {
  const page = readFileSync(new URL('../../../../docs/tools/sara-rtsp.md', import.meta.url), 'utf8');
  const lines = /^\| Player .*\n(?:\|.*\n)+/m.exec(page)?.[0].trimEnd().split('\n') ?? [];
  const [head = [], , ...rows] = lines.map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
  return new Map(
    rows.map((row) => [row[0] ?? '', new Map(head.map((column, index) => [column, row[index] ?? '']))]),
  );
}

/**
 * Writes outcomes as a cell: one if all faults have it, or else one for each.
 * @param printed where it allows an outcome "or" another one, which a race decides, either is written as printed
 */
function cellOf(outcomes: readonly string[], printed = ''): string {
  const parts = printed.split(' / ');
  const written = outcomes.map((outcome, index) => {
    const part = parts[index] ?? printed;
    return part.split(' or ').includes(outcome) ? part : outcome;
  });
  return (new Set(written).size === 1 ? written.slice(0, 1) : written).join(' / ');
}

const isSkipped = lacks(whyNoNetworks(), missingProgram('nft'), missingRtspServer(), missingPlayers());

test.skipIf(isSkipped).each(Object.entries(setups))(
  'players do what the manual says after SIGKILL, SIGTERM and a pulled cable: %s',
  async (column, setup) => {
    const results = await Promise.all(faults.map((fault) => measure(setup, fault)));
    const table = printedTable();
    const printed = playerKinds.map(({ name }) => [name, table.get(name)?.get(column)] as const);
    const measured = printed.map(([name, cell], index) => [
      name,
      cellOf(
        results.flatMap((outcomes) => outcomes[index] ?? []),
        cell,
      ),
    ]);
    expect(measured).toEqual(printed);
    // Only live555, which ignores the end of its connection, may be left in silence.
    expect(measured.filter((row) => /^(?!live555).*(?:freezes|stalls)/.test(row.join()))).toEqual([]);
  },
  300_000,
);

test.skipIf(isSkipped)(
  'no player but live555 is left in silence by a server that ends sessions with their connection',
  async () => {
    const setup = { habit: 'ends', dispatcher: '', node: '', watchMs: 20_000 } as const;
    const results = await Promise.all(faults.map((fault) => measure(setup, fault)));
    const rows = playerKinds.map(({ name }, index) => `${name}: ${results.map((all) => all[index]).join()}`);
    expect(rows.filter((row) => /^(?!live555).*(?:freezes|stalls)/.test(row))).toEqual([]);
  },
  300_000,
);
