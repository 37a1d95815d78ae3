import { createHash } from 'node:crypto';
import type { Association, AssociationHandler, DownReason } from '@rserpool/pool-engine';
import { type Log, Network, preSharedKeyTls } from '@rserpool/pool';
import { elementLetters } from '@rserpool/live-page/cast';
import { parseJson } from '@rserpool/runtime';
import { printable } from '@rserpool/wire';
import * as z from 'zod';
import { maxWhyLength, phases } from './demo-component.ts';
import { poolSchema } from './demo-order.ts';

/*
 * What the demo and a machine that has joined it say to each other: JSON over TLS, with the secret as pre-shared key.
 * These schemas are all that the secret allows. No message names a program, a file, an option or a host.
 */

/** Changes whenever a message does. */
export const linkVersion = 1;
export const elementsPerMachine = 2;
/** Either side gives the other up after this long without a sign of life. */
const timing = { heartbeatIntervalMs: 500, heartbeatTimeoutMs: 5_000 };

const elementName = z.enum(elementLetters);
const verb = z.enum(['start', 'kill', 'unplug', 'hang', 'wake', 'drain']);
/** It goes to a terminal. */
const sentence = z.string().max(maxWhyLength).transform(printable);

export const fromDemo = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('welcome'),
    elements: z.array(elementName).length(elementsPerMachine),
    /** Of the registrars, at the address that the machine has joined. */
    ports: z.array(z.int().min(1).max(0xffff)).min(1).max(3),
    pool: poolSchema,
  }),
  z.strictObject({ type: z.literal('refused'), reason: sentence }),
  z.strictObject({ type: z.literal('deed'), verb, who: elementName, why: sentence.optional() }),
  z.strictObject({ type: z.literal('end') }),
]);

export const fromMachine = z.discriminatedUnion('type', [
  // Not strict, so that a later version learns why it is refused.
  z.object({ type: z.literal('hello'), version: z.int(), address: sentence }),
  z.strictObject({
    type: z.literal('change'),
    who: elementName,
    phase: z.enum(phases),
    event: z
      .union([
        z.strictObject({ type: verb, pid: z.int().optional(), why: sentence.optional() }),
        z.strictObject({ type: z.literal('exit'), exitCode: z.int().nullable(), why: sentence.optional() }),
        z.strictObject({ type: z.literal('no-registrar') }),
      ])
      .optional(),
  }),
]);

export type FromDemo = z.infer<typeof fromDemo>;
export type FromMachine = z.infer<typeof fromMachine>;

/** Only those who know the secret get an association through it, in either direction. */
export function openLinkNetwork(secret: string, log: Log): Promise<Network> {
  const key = createHash('sha256').update(secret).digest();
  const tls = preSharedKeyTls({ identity: 'demo', key, keyOf: () => key });
  return Network.open({ transport: 'tls', tls, timing, log });
}

export function send(association: Association, message: FromDemo | FromMachine): void {
  association.send({ payloadProtocolId: 0, streamId: 0, data: Buffer.from(JSON.stringify(message)) });
}

export interface LinkEvents<Message> {
  onUp?(): void;
  /** @param message undefined if it is none that the schema allows */
  onMessage(message: Message | undefined): void;
  onDown(reason: DownReason): void;
}

export function linkHandler<Message>(
  schema: z.ZodType<Message>,
  events: LinkEvents<Message>,
): AssociationHandler {
  return {
    onUp: () => events.onUp?.(),
    onMessage: ({ data }) => events.onMessage(schema.safeParse(parseJson(Buffer.from(data).toString())).data),
    onWritable: () => undefined,
    onDown: (reason) => events.onDown(reason),
  };
}
