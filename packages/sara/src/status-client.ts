import { silent } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import * as z from 'zod';
import { addressText } from './sessions/address.ts';
import type { Address } from './sessions/address.ts';
import { recordSchema } from './sessions/call-record.ts';
import type { CallDetailRecord } from './sessions/call-record.ts';
import { statusSchema } from './status.ts';
import type { DispatcherStatus } from './status.ts';

const timeoutMs = 3_000;

const address = z.object({ host: z.string(), port: z.number() });
const sideSchema = z.object({ rtp: address.optional() });
const callsSchema = z.array(
  z.object({
    id: z.string(),
    state: z.string(),
    client: address,
    server: address,
    streams: z.array(z.object({ port: z.number(), client: sideSchema, server: sideSchema })),
    isAbandoned: z.boolean().optional(),
  }),
);

export type ListedCall = z.infer<typeof callsSchema>[number];

/** @returns undefined if no dispatcher answers there, or its status lacks something, which is logged */
export async function readStatus(at: Address, log: Log = silent): Promise<DispatcherStatus | undefined> {
  const answer = await read(at, '/state', z.looseObject({ role: z.string() }));
  const status = statusSchema.safeParse(answer).data;
  if (answer !== undefined && status === undefined)
    log('error', 'the dispatcher is too old', {
      text: `${addressText(at)} runs an rserpool older than 0.8.0, whose status cannot be read; upgrade it to 0.8.0 or later`,
    });
  return status;
}

/** @returns undefined if no dispatcher answers there */
export function readCalls(at: Address): Promise<readonly ListedCall[] | undefined> {
  return read(at, '/calls', callsSchema);
}

/** @returns undefined if no dispatcher answers there */
export function readRecords(at: Address): Promise<readonly CallDetailRecord[] | undefined> {
  return read(at, '/records', z.array(recordSchema));
}

async function read<T>(at: Address, path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  try {
    const response = await fetch(`http://${addressText(at)}${path}`, {
      signal: AbortSignal.timeout(timeoutMs),
    });
    return schema.parse(await response.json());
  } catch {
    return undefined;
  }
}
