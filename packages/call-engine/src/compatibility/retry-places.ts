// A call that fails keeps its checkpoints. Its retry with the same key goes on from that state, and must not use the first steps' keys again.
import type { CallIdentity } from '../server/call-identity.ts';
import type { KeptState } from '../server/kept-state.ts';
import type { CheckpointPlace } from '../server/open-calls.ts';
import type { Checkpoint } from '../server/resume.ts';

/** So many fit beside the largest state into a token that 0.3.0 reads. */
const maxPlaces = 16;

function nameOf({ nameDigest, inputDigest }: CallIdentity, method: string): string | undefined {
  return nameDigest && nameDigest.slice(0, 8) + inputDigest.slice(0, 6) + method.slice(-16);
}

export function placeOfRetry(
  kept: KeptState,
  identity: CallIdentity,
  method: string,
): CheckpointPlace | undefined {
  return kept.openCalls.places?.find(([name]) => name === nameOf(identity, method));
}

/** @param checkpoint undefined when the call has come to its end */
export function keepPlace(
  kept: KeptState,
  identity: CallIdentity,
  method: string,
  checkpoint?: Checkpoint,
): void {
  const name = nameOf(identity, method);
  const { places: before = [] } = kept.openCalls;
  const places = before.filter(([other]) => other !== name);
  if (name !== undefined && checkpoint !== undefined)
    places.push([name, (checkpoint.offset ?? 0) + checkpoint.items, checkpoint.step]);
  else if (places.length === before.length) return;
  kept.setOpenCalls({ places: places.length === 0 ? undefined : places.slice(-maxPlaces) });
}
