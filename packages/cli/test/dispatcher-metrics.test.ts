import type { DispatcherStatus } from '@rserpool/sara';
import { expect, test } from 'vitest';
import { dispatcherMetrics } from '../src/sara/dispatcher-metrics.ts';
import { idleDispatcher } from './idle-dispatcher.ts';

const server = { host: '192.0.2.1', port: 5060, health: 'up' } as const;

function serverLines(metrics: string): readonly string[] {
  return metrics.match(/(?<=^rserpool_sara_server_).*/gm) ?? [];
}

test('a server whose node has restarted has one series, with the calls of both its identifiers', () => {
  const servers: DispatcherStatus['servers'] = [
    { ...server, elementId: 2, state: 'works', ringing: 1, talking: 2, load: 0.25 },
    { ...server, elementId: 1, state: 'left', ringing: 3, talking: 5 },
  ];
  expect(serverLines(dispatcherMetrics(() => ({ ...idleDispatcher, servers })).metrics())).toEqual([
    'works{server="192.0.2.1:5060"} 1',
    'ringing{server="192.0.2.1:5060"} 4',
    'talking{server="192.0.2.1:5060"} 7',
    'load{server="192.0.2.1:5060"} 0.25',
  ]);
});

test('the series of a server end when it has gone', () => {
  let servers: DispatcherStatus['servers'] = [
    { ...server, elementId: 1, state: 'left', ringing: 0, talking: 1 },
  ];
  const registry = dispatcherMetrics(() => ({ ...idleDispatcher, servers }));
  expect(serverLines(registry.metrics())).toEqual([
    'works{server="192.0.2.1:5060"} 0',
    'ringing{server="192.0.2.1:5060"} 0',
    'talking{server="192.0.2.1:5060"} 1',
  ]);
  servers = [];
  expect(serverLines(registry.metrics())).toEqual([]);
});
