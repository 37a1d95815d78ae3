import { decodeSocketAddress } from '../linux/socket-address.ts';
import {
  NotificationType,
  addressChanges,
  associationChangeLayout,
  associationChanges,
  notificationLayout,
  partialDeliveryLayout,
  peerAddressChangeLayout,
  remoteErrorLayout,
  sendFailedLayout,
  shutdownLayout,
} from './sctp-structures.ts';
import type { Message } from '@rserpool/pool-engine';

/** A notification of the kernel about an association (RFC 6458 section 6.1). */
export type Notification =
  | AssociationChange
  | {
      readonly type: 'peer-address-change';
      readonly associationId: number;
      readonly address: string;
      readonly state: (typeof addressChanges)[number];
    }
  /** One fragment of an undelivered message. The fragments of a message are reported one after the other. */
  | {
      readonly type: 'send-failed';
      readonly associationId: number;
      /** The number that the message was sent with. */
      readonly context: number;
      readonly fragment: Message;
    }
  | { readonly type: 'remote-error'; readonly associationId: number; readonly cause: number }
  /** The peer is shutting down, so nothing more can be sent. */
  | { readonly type: 'shutdown'; readonly associationId: number }
  /** The rest of an incomplete message will not arrive. */
  | { readonly type: 'partial-delivery-aborted'; readonly associationId: number }
  | { readonly type: 'other'; readonly associationId: undefined };

export interface AssociationChange {
  readonly type: 'association-change';
  readonly associationId: number;
  readonly state: (typeof associationChanges)[number];
  /** An ABORT chunk with a cause ended the association. The kernel reports one without a cause like a silent peer. */
  readonly isAborted: boolean;
  readonly outboundStreams: number;
}

/** @param bytes must not be changed afterwards, because the result refers to them */
export function decodeNotification(bytes: Uint8Array): Notification {
  switch (notificationLayout.read(bytes, 'type')) {
    case NotificationType.associationChange:
      return associationChange(bytes);
    case NotificationType.peerAddressChange:
      return peerAddressChange(bytes);
    case NotificationType.sendFailed:
      return sendFailed(bytes);
    case NotificationType.remoteError:
      return {
        type: 'remote-error',
        associationId: remoteErrorLayout.read(bytes, 'associationId'),
        cause: remoteErrorLayout.read(bytes, 'error'),
      };
    case NotificationType.shutdown:
      return { type: 'shutdown', associationId: shutdownLayout.read(bytes, 'associationId') };
    case NotificationType.partialDelivery:
      return {
        type: 'partial-delivery-aborted',
        associationId: partialDeliveryLayout.read(bytes, 'associationId'),
      };
    default:
      return { type: 'other', associationId: undefined };
  }
}

function associationChange(bytes: Uint8Array): Notification {
  const state = associationChanges[associationChangeLayout.read(bytes, 'state')];
  if (state === undefined) return { type: 'other', associationId: undefined };
  return {
    type: 'association-change',
    associationId: associationChangeLayout.read(bytes, 'associationId'),
    state,
    // The kernel appends the causes of the ABORT chunk.
    isAborted:
      bytes.length > associationChangeLayout.sizeBytes || associationChangeLayout.read(bytes, 'error') !== 0,
    outboundStreams: associationChangeLayout.read(bytes, 'outboundStreams'),
  };
}

function peerAddressChange(bytes: Uint8Array): Notification {
  const state = addressChanges[peerAddressChangeLayout.read(bytes, 'state')];
  const address = decodeSocketAddress(bytes.subarray(peerAddressChangeLayout.offsets.address));
  if (state === undefined || address === undefined) return { type: 'other', associationId: undefined };
  const associationId = peerAddressChangeLayout.read(bytes, 'associationId');
  return { type: 'peer-address-change', associationId, address: address.address, state };
}

function sendFailed(bytes: Uint8Array): Notification {
  return {
    type: 'send-failed',
    associationId: sendFailedLayout.read(bytes, 'associationId'),
    context: sendFailedLayout.read(bytes, 'context'),
    fragment: {
      payloadProtocolId: sendFailedLayout.read(bytes, 'payloadProtocolId'),
      streamId: sendFailedLayout.read(bytes, 'streamId'),
      data: bytes.subarray(sendFailedLayout.sizeBytes),
    },
  };
}
