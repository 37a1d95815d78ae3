// The process of one row. main.ts starts it in new network, mount and PID namespaces, and reads a line of JSON for each point.
import type { PointReport, RowOrder } from './row-order.ts';
import { Site } from './site.ts';
import { sweepCalls, sweepStartup } from './sweep-calls.ts';
import { sweepConditions } from './sweep-conditions.ts';
import { table } from './table.ts';

const order = JSON.parse(process.argv[2] ?? '') as RowOrder;
const row = table[order.row];
if (row === undefined) throw new RangeError(`there is no row ${order.row}`);

const site = new Site(row, order);
const sweep = { conditions: sweepConditions, calls: sweepCalls, startup: sweepStartup }[order.sweep];
for await (const report of sweep(site, order)) await print(report);
await site.stop();
process.exit(); // the last registrar still runs

function print(report: PointReport): Promise<unknown> {
  return new Promise((resolve) => process.stdout.write(`${JSON.stringify(report)}\n`, resolve));
}
