// 30 callers of a method that takes a second, and 300 subscriptions. A line of input ends the calls, and asks for what has failed.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';
import type { Methods } from './methods.ts';
import { log } from './requester.ts';
import { patienceMs, pool } from './setting.ts';

const sessions = connect<typeof Methods>(pool, { log });
const failures: string[] = [];
const onFailure = (thrown: unknown): void => void failures.push(String(thrown));
const phase = { isOver: false };

async function subscribe(): Promise<void> {
  for await (const item of sessions.session().quiet()) throw new Error(`unexpected item ${item}`);
  throw new Error('the subscription has ended');
}

async function keepCalling(index: number): Promise<void> {
  await sleep(index * 33);
  while (!phase.isOver) await sessions.session().work().catch(onFailure);
}

await sessions.session().ping(undefined, { timeoutMs: patienceMs }); // many processes start at once
for (let count = 0; count < 300; count++) subscribe().catch(onFailure);
const callers = Array.from({ length: 30 }, (_, index) => keepCalling(index));
await sessions.session().work();
console.log(JSON.stringify({ event: 'ready' }));
await once(process.stdin, 'data');
phase.isOver = true;
await Promise.all(callers);
console.log(JSON.stringify({ event: 'end', failures }));
