import type { Call } from '../call.ts';
import { sdpOf } from './call-media.ts';
import type { Sdp } from './call-media.ts';
import { mediaDialog } from './dialog.ts';
import type { Description } from './offer-answer.ts';
import type { SipMessage } from './sip-message.ts';

/** What is kept of an SDP that passes unchanged. It promises no audio, or a successor's media timeout would end the call. */
export function bypassedStreams({ description }: Sdp): Description {
  return description.map(({ rtp }) => (rtp === undefined ? {} : { rtp }));
}

/** Whether media that the dispatcher cannot hear may outlive the server, since the SDP names another machine. */
export function bypassesServer(call: Call): boolean {
  const { server = [] } = mediaDialog(call)?.media.agreed ?? {};
  return call.isBypassed === true && server.every(({ rtp }) => rtp?.host !== call.server.host);
}

/** Whether an offer or answer has ICE and DTLS. A browser needs both (RFC 8835), and the relay removes ICE. */
export function isWebRtc(message: SipMessage): boolean {
  return /^a=ice-ufrag:/m.test(message.body) && /^a=fingerprint:/m.test(message.body) && !!sdpOf(message);
}
