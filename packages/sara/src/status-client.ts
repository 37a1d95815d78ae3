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

type Answer<T> = T | 'forbidden' | undefined;
export type ListedCall = z.infer<typeof callsSchema>[number];

/** @returns undefined if no dispatcher answers there, or its status lacks something, which is logged */
export async function readStatus(at: Address, log: Log = silent): Promise<DispatcherStatus | undefined> {
  const answer = await read(at, '/state', z.looseObject({ role: z.string() }));
  const status = statusSchema.safeParse(answer).data;
  if (typeof answer === 'object' && status === undefined)
    log('error', 'status of the dispatcher not understood', {
      text: `${addressText(at)} sends its status in another format; run the same version of rserpool there and here`,
    });
  return status;
}

/** @returns undefined if no dispatcher answers there, and 'forbidden' if it wants a token, or another one */
export function readCalls(at: Address, token?: string): Promise<Answer<readonly ListedCall[]>> {
  return read(at, '/calls', callsSchema, token);
}

/** @returns as {@link readCalls} */
export function readRecords(at: Address, token?: string): Promise<Answer<readonly CallDetailRecord[]>> {
  return read(at, '/records', z.array(recordSchema), token);
}

async function read<T>(at: Address, path: string, schema: z.ZodType<T>, token?: string): Promise<Answer<T>> {
  try {
    const response = await fetch(`http://${addressText(at)}${path}`, {
      signal: AbortSignal.timeout(timeoutMs),
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    });
    const body = await response.text();
    return response.status === 403 ? 'forbidden' : schema.parse(JSON.parse(body));
  } catch {
    return undefined;
  }
}
