import * as z from 'zod';
import { isSecure, isWebSocket } from '../sessions/address.ts';
import type { SipAddress } from '../sessions/address.ts';
import { endReasons, presences, sides } from '../sessions/call.ts';
import type { Call, SipServer } from '../sessions/call.ts';

/** Of the format, see docs/reference/formats/sara.md. A partner with a higher one sends only what this one has. */
export const replicationVersion = 2;

export const roles = ['starting', 'standby', 'active'] as const;
export type Role = (typeof roles)[number];

const list = <T extends z.ZodType>(item: T): z.ZodReadonly<z.ZodArray<T>> => z.array(item).readonly();
const maybeNumber = z.number().exactOptional();
const address = z.object({ host: z.string(), port: z.number() });
const sipAddress = address.extend({
  transport: z.enum(['tcp', 'tls']).exactOptional(),
  listeningPort: maybeNumber,
  connection: z.string().exactOptional(),
  name: z.string().exactOptional(),
});
const client = sipAddress
  .extend({ webSocket: z.enum(['ws', 'wss']).optional() })
  .transform(({ webSocket, ...peer }): SipAddress => (webSocket ? { ...peer, transport: webSocket } : peer));
const server: z.ZodType<SipServer> = sipAddress.extend({ elementId: z.number() });
const media = z.object({ rtp: address.exactOptional(), rtcp: address.exactOptional() });
const formerEnd = media.extend({
  announced: media.exactOptional(),
  firstSource: z.enum(['nearby', 'any']).exactOptional(),
});
const mediaEnd = formerEnd.extend({ former: formerEnd.exactOptional() });
const description = list(media.extend({ isTwoWayAudio: z.boolean().exactOptional() })).exactOptional();
const agreed = z.object({ client: description, server: description });
const party = z.object({ uri: z.string(), routes: list(z.string()), hop: sipAddress.exactOptional() });
const dialog = z.object({
  tag: z.string(),
  client: party,
  server: party,
  call: z.enum(['early', 'confirmed', 'none']),
  subscriptions: list(z.tuple([z.string(), z.number()])),
  media: z.object({
    agreed,
    exchanges: list(
      z.object({
        asker: z.enum(sides),
        cseq: z.number(),
        offer: description,
        before: agreed.exactOptional(),
      }),
    ),
    latest: z.object({ client: maybeNumber, server: maybeNumber }),
  }),
});
const headers = list(z.tuple([z.string(), z.string()]));
const call: z.ZodType<Call> = z.object({
  id: z.string(),
  leg: maybeNumber,
  kind: z.enum(['subscription', 'registration', 'request']).exactOptional(),
  caller: z.enum(sides).exactOptional(),
  state: z.enum(['open', 'established', 'refused', 'ended']),
  server,
  client,
  clientTag: z.string(),
  serverTag: z.string(),
  serverUri: z.string(),
  streams: list(z.object({ port: z.number(), client: mediaEnd, server: mediaEnd })),
  isBypassed: z.boolean().exactOptional(),
  request: headers,
  uri: z.string().exactOptional(),
  offer: description,
  dialogs: list(dialog).exactOptional(),
  tried: list(server).exactOptional(),
  isFlow: z.boolean().exactOptional(),
  presence: z.enum(presences).exactOptional(),
  missedAtMs: maybeNumber,
  isSilent: z.boolean().exactOptional(),
  registerCallId: z.string().exactOptional(),
  twins: list(z.string()).exactOptional(),
  isIdentityGuessed: z.boolean().exactOptional(),
  fallbackClient: client.exactOptional(),
  isByeOwed: z.boolean().exactOptional(),
  hasMissedNotify: z.boolean().exactOptional(),
  owed: list(z.object({ start: z.string(), headers, body: z.string() })).exactOptional(),
  rtsp: z
    .object({
      timeoutMs: z.number(),
      hasStarted: z.boolean(),
      streamUrls: list(z.tuple([z.number(), z.string()])),
    })
    .exactOptional(),
  topics: list(z.string()).exactOptional(),
  keptMs: maybeNumber,
  revision: maybeNumber,
  startedAtMs: maybeNumber,
  answeredAtMs: maybeNumber,
  endedAtMs: maybeNumber,
  status: maybeNumber,
  endReason: z.enum(endReasons).exactOptional(),
} satisfies Record<keyof Call, unknown>);

/** Fields that it does not know are ignored. */
export const partnerMessages = z.discriminatedUnion('type', [
  // Sent all the time, and first on each connection.
  z.object({
    type: z.literal('alive'),
    id: z.number(),
    role: z.enum(roles),
    // The highest epoch is that of the latest takeover.
    epoch: z.number(),
    version: z.number().min(replicationVersion),
    // The list that it has last sent or got; 0 while it gets one.
    list: z.number(),
    // How many calls it has got of the list that is coming.
    copied: z.number(),
    // Whether it serves with all its ports open.
    isListening: z.boolean(),
    takeoverMs: z.number(),
  }),
  // All calls follow, then 'listed'.
  z.object({ type: z.literal('list'), list: z.number() }),
  z.object({ type: z.literal('listed'), list: z.number() }),
  z.object({ type: z.literal('call'), call }),
  z.object({ type: z.literal('gone'), id: z.string() }),
  // The standby knows more of this call than the active one.
  z.object({ type: z.literal('missed'), call }),
  z.object({ type: z.literal('packets'), counts: list(z.tuple([z.string(), z.number(), z.number()])) }),
  z.object({ type: z.literal('servers'), pool: list(server), reached: list(z.number()) }),
  // The sender has stopped to serve, and has sent all that it knows. It says whether its process is about to end.
  z.object({ type: z.literal('handover'), isEnding: z.boolean().exactOptional() }),
]);

/** What one dispatcher tells the other. */
export type PartnerMessage = z.infer<typeof partnerMessages>;
export type Heartbeat = Extract<PartnerMessage, { type: 'alive' }>;

/** In the format, a WebSocket has the transport beneath it, and its own in `webSocket`. */
export function textOf(message: PartnerMessage): string {
  if (!('call' in message) || !isWebSocket(message.call.client)) return JSON.stringify(message);
  const peer = message.call.client;
  const client = { ...peer, transport: isSecure(peer) ? 'tls' : 'tcp', webSocket: peer.transport };
  return JSON.stringify({ ...message, call: { ...message.call, client } });
}
