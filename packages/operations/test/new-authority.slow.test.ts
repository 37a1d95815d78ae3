import { randomUUID } from 'node:crypto';
import { cpSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Log, Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { expect, onTestFinished, test } from 'vitest';
import { TestKeys } from './test-keys.ts';

const waiting = { timeout: 30_000 };

test(
  'no connection ends while the authority is replaced, except that of a client which keeps its old files',
  { timeout: 180_000 },
  async () => {
    const keys = new TestKeys();
    onTestFinished(() => keys.remove());
    await keys.update();
    const logged: { machine: string; level: string; event: string; text: unknown }[] = [];
    const machines = { east: 'registrar', west: 'registrar', shop: 'server', web: 'client', thief: 'client' };
    type Machine = keyof typeof machines;
    const copyTo = (machine: Machine): void =>
      cpSync(keys.path(machines[machine]), keys.path(`at-${machine}`), { recursive: true });
    const at = (machine: Machine): { credential: string; log: Log } => {
      copyTo(machine);
      return {
        credential: keys.path(`at-${machine}`),
        log: (level, event, fields) => void logged.push({ machine, level, event, text: fields?.['text'] }),
      };
    };
    const reloads = (machine: Machine): number =>
      logged.filter((entry) => entry.machine === machine && entry.event === 'files reloaded').length;

    const ports = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
    const east = await Registrar.start({ ...ports, ...at('east') });
    onTestFinished(() => east.stop());
    const west = await Registrar.start({ ...ports, ...at('west'), peers: [east.enrpAddress] });
    onTestFinished(() => west.stop());

    const over = new AbortController();
    const begun: string[] = [];
    const handlers = {
      async charge(name: string): Promise<string> {
        begun.push(name);
        while (!over.signal.aborted) await sleep(20);
        return 'charged';
      },
      /** No second run could continue it. */
      async *tickets(): AsyncGenerator<string> {
        begun.push('tickets');
        while (!over.signal.aborted) yield await sleep(20, randomUUID().repeat(1_000));
      },
    };
    const shop = { registrars: [east.asapAddress], signals: false, once: ['charge'], ...at('shop') } as const;
    const server = await serve('shop', handlers, { ...shop, methods: ['charge', 'tickets'] });
    onTestFinished(() => server.abort());
    const clientAt = (machine: Machine) => {
      const client = connect<typeof handlers>('shop', {
        registrars: [west.asapAddress],
        timeoutMs: 170_000,
        ...at(machine),
      });
      onTestFinished(() => client.close());
      return client;
    };
    onTestFinished(() => over.abort());
    await expect.poll(() => west.state.pools, waiting).toHaveLength(1);
    const web = clientAt('web');
    const charged = web.charge('web').catch(String);
    const thief = clientAt('thief');
    const stolen = thief.charge('thief').catch((error: unknown) => error);
    const streamed = (async () => {
      for await (const ticket of web.tickets()) expect(ticket).toHaveLength(36_000);
    })().then(() => 'whole', String);
    await expect.poll(() => begun, waiting).toHaveLength(3);

    const orders = [
      [['web', 'thief', 'east', 'shop', 'west']],
      [
        ['web', 'east'],
        ['shop', 'west'],
      ],
      [
        ['shop', 'west'],
        ['web', 'east'],
      ],
    ] as const;
    for (const waves of orders) {
      await keys.update(undefined, { rotate: 'authority' });
      for (const wave of waves) {
        const before = wave.map(reloads);
        wave.forEach(copyTo);
        await expect
          .poll(() => wave.every((machine, index) => reloads(machine) > (before[index] ?? 0)), waiting)
          .toBe(true);
      }
    }

    const failovers = (): string[] =>
      logged.filter(({ event }) => event === 'failover').map(({ machine }) => machine);
    await expect.poll(failovers, waiting).toContain('thief');
    over.abort();
    await thief.close();
    expect(await stolen).toBeInstanceOf(Error);
    expect([await charged, await streamed, begun.length]).toEqual(['charged', 'whole', 3]);
    const distrusted = logged.filter(({ event }) => event === 'connection denied');
    expect(new Set(distrusted.map(({ text }) => text))).toEqual(
      new Set(["the authority of 'client' is no longer trusted"]),
    );
    expect(failovers()).not.toContain('web');
  },
);
