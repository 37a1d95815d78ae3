import type { PoolElementParameter, Transport } from '@rserpool/wire';
import { descriptionSizeBytes } from '@rserpool/wire';
import type { RegistrarLimits } from './registrar-limits.ts';

/** Room for elements in one message: 65,535 bytes (RFC 5354 section 4) minus its other parts. */
export const elementBytesPerMessage = 60_000;

/** Upper bounds that let an engine fill messages without knowing how they are encoded (RFC 5354 section 3). */
const elementHeaderBytes = 16;
const addressBytes = 20;
const transportHeaderBytes = 12;
const policyBytes = 28;
const handleHeaderBytes = 8;

/** Maximum size of a Pool Element parameter for this element, without its description. */
export function elementBytes(element: PoolElementParameter): number {
  const ownPolicyBytes = element.policy.name === 'other' ? element.policy.data.length : 0;
  return (
    elementHeaderBytes +
    policyBytes +
    ownPolicyBytes +
    transportBytes(element.userTransport) +
    (element.asapTransport === undefined ? 0 : transportBytes(element.asapTransport))
  );
}

/** Maximum size of a transport parameter for this transport. */
export function transportBytes(transport: Transport): number {
  return transport.protocol === 'opaque'
    ? transportHeaderBytes + transport.data.length
    : transportHeaderBytes + transport.addresses.length * addressBytes;
}

/**
 * How many elements fit into a page of a handle table if each has its own pool handle, and all are as large as the
 * limits allow.
 */
export function elementsPerTablePage(limits: RegistrarLimits): number {
  const largestBytes = handleHeaderBytes + limits.maxPoolHandleBytes + limits.maxElementBytes;
  return Math.max(
    1,
    Math.min(limits.elementsPerTablePage, Math.floor(elementBytesPerMessage / largestBytes)),
  );
}

/**
 * Ends a page of a handle table early if descriptions fill it. What a message has beyond its room takes the last description.
 * @param addedBytes what each element may still gain
 */
export function tablePageRoom(
  limits: RegistrarLimits,
  addedBytes = 0,
): (element: PoolElementParameter) => boolean {
  const handleBytes = handleHeaderBytes + limits.maxPoolHandleBytes;
  let roomBytes = elementBytesPerMessage;
  return (element) => {
    roomBytes -= handleBytes + elementBytes(element) + descriptionSizeBytes(element.description) + addedBytes;
    return roomBytes >= handleBytes + limits.maxElementBytes + addedBytes;
  };
}
