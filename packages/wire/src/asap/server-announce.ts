import type { ParameterReader } from '../parameters/parameter-reader.ts';
import { ParameterType } from '../parameters/parameter-type.ts';
import type { ParameterWriter } from '../parameters/parameter-writer.ts';
import { scopeParameter } from '../parameters/text-parameter.ts';
import { readMessageTransport, writeTransport } from '../parameters/transport.ts';
import type { MessageTransport } from '../parameters/transport.ts';

/*
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +---------------+---------------+-------------------------------+
 *   |  Type = 0x0a  |0|0|0|0|0|0|0|0|        Message Length         |
 *   +---------------+---------------+-------------------------------+
 *   |                       Server Identifier                       |
 *   +---------------------------------------------------------------+
 *   :         SCTP or TCP Transport parameter #1 (optional)         :
 *   +---------------------------------------------------------------+
 *   :                              ...                              :
 *   +---------------------------------------------------------------+
 *   :         SCTP or TCP Transport parameter #n (optional)         :
 *   +---------------------------------------------------------------+
 */

/**
 * The N bit, an extension. In a request, the client asks for ASAP_SERVER_ANNOUNCEs on the association that list all
 * registrars. Other clients do not get them, because RSPLIB's clients abort when they receive an unexpected message. In
 * an announcement, the bit marks such a list. Receivers ignore unknown flags (RFC 5354 section 4).
 */
export const registrarsFlag = 0x80;
/** With the N bit, these flags hold {@link ServerAnnounce.doubtfulCount}. */
const doubtfulCountMask = 0x3f;

/**
 * ASAP_SERVER_ANNOUNCE (RFC 5352 section 2.2.10). Registrars send it to everyone by multicast, and to clients that ask
 * for it.
 */
export interface ServerAnnounce {
  readonly type: 'server-announce';
  readonly registrarId: number;
  /**
   * Empty: SCTP at the source address of the datagram. The RFC means the registered port there. RSPLIB means the source
   * port; it sends no transports itself but accepts them.
   */
  readonly transports: readonly MessageTransport[];
  /** N bit: the transports are those of all registrars, for a client that asked for them. */
  readonly listsRegistrars?: boolean;
  /**
   * With the N bit: how many of the last transports, up to 63, belong to registrars that have probably ended, but may only be behind
   * a firewall.
   */
  readonly doubtfulCount?: number;
  /** Extension: the name of the sender's operation scope. */
  readonly scope?: string;
}

export function readServerAnnounce(reader: ParameterReader): ServerAnnounce {
  const registrarId = reader.u32();
  const transports: MessageTransport[] = [];
  let scope: string | null = null;
  while (reader.enter()) {
    if (reader.type === ParameterType.scope) scope = reader.once(scope, scopeParameter.read);
    else {
      const transport = readMessageTransport(reader);
      if (transport !== null) transports.push(transport);
    }
    reader.leave();
  }
  const listsRegistrars = (reader.flags & registrarsFlag) !== 0;
  const doubtfulCount = listsRegistrars ? reader.flags & doubtfulCountMask : 0;
  return {
    type: 'server-announce',
    registrarId,
    transports,
    ...(listsRegistrars && { listsRegistrars }),
    ...(doubtfulCount > 0 && { doubtfulCount }),
    ...(scope !== null && { scope }),
  };
}

export function writeServerAnnounce(writer: ParameterWriter, message: ServerAnnounce): void {
  const { registrarId, transports, listsRegistrars = false, doubtfulCount = 0 } = message;
  if (listsRegistrars) writer.flags = registrarsFlag | (doubtfulCount & doubtfulCountMask);
  writer.u32(registrarId);
  for (const transport of transports) writeTransport(writer, transport);
  scopeParameter.write(writer, message.scope); // RSPLIB would take it for a transport if it came first
}
