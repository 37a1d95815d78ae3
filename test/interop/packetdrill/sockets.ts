import { partialReliability, SctpEndpoint, streamReset } from '@rserpool/sctp';
import type { PacketLink, ProtocolParameters, SctpHost } from '@rserpool/sctp';
import { numberOf } from './codes.ts';
import { Failure } from './match.ts';
import { fieldOf, groupOf, textOf } from './script.ts';
import type { Group, Value } from './script.ts';
import { Connection, local, peer } from './world.ts';
import type { Socket } from './world.ts';

type Want = (is: boolean, what: string) => void;

/** The system calls (RFC 6458) and sysctl commands of a script, on our engine. */
export class Sockets {
  /** Gets the injected packets. Before a socket is open, all of them are out of the blue. */
  endpoint: SctpEndpoint;
  readonly #host: SctpHost;
  readonly #link: PacketLink;
  readonly #notes: Set<string>;
  readonly #sockets = new Map<number, Socket>();
  #defaults: Partial<ProtocolParameters>;
  #hasPartialReliability = true;
  #isOpen = false;

  constructor(host: SctpHost, link: PacketLink, defaults: Partial<ProtocolParameters>, notes: Set<string>) {
    this.#host = host;
    this.#link = link;
    this.#defaults = defaults;
    this.#notes = notes;
    this.endpoint = new SctpEndpoint(host, link, { port: 0 });
  }

  /** A socket was opened, and has no association. */
  get isIdle(): boolean {
    return this.#isOpen && this.endpoint.associations.size === 0;
  }

  command(command: string): void {
    const [, name, value] = /([\w.]+)=(\d+)/.exec(command) ?? [];
    if (name?.endsWith('rto_min')) this.#defaults = { ...this.#defaults, rtoMinMs: Number(value) };
    else if (name?.endsWith('rto_initial'))
      this.#defaults = { ...this.#defaults, rtoInitialMs: Number(value) };
    else if (name?.endsWith('rto_max')) this.#defaults = { ...this.#defaults, rtoMaxMs: Number(value) };
    else if (name?.endsWith('pr_enable') || name?.endsWith('prsctp_enable'))
      this.#hasPartialReliability = value === '1';
    else if (name?.endsWith('initial_cwnd')) this.#notes.add('initial cwnd cannot be set');
  }

  #open(socket: Socket, accept: boolean): SctpEndpoint {
    const endpoint = new SctpEndpoint(this.#host, this.#link, {
      port: local.port,
      parameters: { ...this.#defaults, ...socket.parameters },
      streams: socket.streams,
      extensions: [...(this.#hasPartialReliability ? [partialReliability] : []), streamReset],
      ...(accept && {
        accept: (association) => {
          const connection = new Connection();
          connection.association = association;
          connection.isUp = true;
          socket.backlog.push(connection);
          return connection;
        },
      }),
    });
    this.endpoint = endpoint;
    this.#isOpen = true;
    return endpoint;
  }

  call({ name, items }: Group, result: string): void {
    const values = items.map(({ value }) => value);
    const want = (is: boolean, what: string): void => {
      if (!is) throw new Failure(`${name}: expected ${what}`);
    };
    if (name === 'socket') {
      this.#sockets.set(numberOf(result), { backlog: [], parameters: {}, streams: {} });
      return;
    }
    const fd = numberOf(values[0]);
    const socket = this.#sockets.get(fd);
    if (socket === undefined) throw new Failure(`${name}: no socket ${fd}`);
    const { connection } = socket;
    const succeeds = !result.startsWith('-1');
    switch (name) {
      case 'bind':
      case 'fcntl':
        return;
      case 'listen':
        this.#open(socket, true);
        return;
      case 'connect':
      case 'sctp_connectx': {
        const opened = new Connection();
        socket.connection = opened;
        const addresses: [string, ...string[]] =
          name === 'connect' ? [peer.address] : [peer.address, '192.0.2.2'];
        opened.association = this.#open(socket, false).connect({ addresses, port: peer.port }, opened);
        return;
      }
      case 'accept': {
        const next = socket.backlog.shift();
        want(
          (next !== undefined) === succeeds,
          succeeds ? 'an association, got none' : 'no association, got one',
        );
        if (next !== undefined)
          this.#sockets.set(numberOf(result), { ...socket, connection: next, backlog: [] });
        return;
      }
      case 'close':
        // RFC 6458 and both kernels: unread data is lost, which an ABORT says.
        if (connection === undefined) return;
        if (connection.messages.length > 0) connection.association.abort();
        else connection.association.close();
        return;
      case 'shutdown':
        connection?.association.close();
        return;
      case 'setsockopt':
        this.#setOption(socket, textOf(values[2]), values[3]);
        return;
      case 'getsockopt':
        this.#getOption(socket, textOf(values[2]), groupOf(values[3]), want);
        return;
      case 'write':
      case 'sctp_sendmsg':
      case 'sctp_sendv':
        this.#send(socket, name, values, result);
        return;
      case 'read':
      case 'sctp_recvmsg':
        this.#receive(socket, values[5], result, want);
        return;
      default:
        throw new Error(`unsupported call ${name}`);
    }
  }

  #receive({ connection }: Socket, info: Value | undefined, result: string, want: Want): void {
    const message = connection?.messages.shift();
    if (result.startsWith('-1'))
      want(message === undefined, `no message, got ${message?.data.length ?? 0} bytes`);
    else if (numberOf(result) === 0)
      want(
        message === undefined && connection?.isEnded === true,
        `the end, got ${message?.data.length ?? 0} bytes`,
      );
    else want(message?.data.length === numberOf(result), `${result} bytes, got ${message?.data.length ?? 0}`);
    if (message === undefined || typeof info !== 'object') return;
    want(
      numberOf(fieldOf(info, 'sinfo_stream'), message.streamId) === message.streamId,
      `stream ${textOf(info)}, got ${message.streamId}`,
    );
    const ppid = fieldOf(info, 'sinfo_ppid');
    if (typeof ppid === 'object')
      want(
        numberOf(ppid.items[0]?.value) === message.payloadProtocolId,
        `ppid ${textOf(ppid)}, got ${message.payloadProtocolId}`,
      );
  }

  #send({ connection }: Socket, name: string, values: readonly Value[], result: string): void {
    const state = connection?.association.state ?? 'closed';
    const takes = state === 'established' || state === 'cookie-wait' || state === 'cookie-echoed';
    if (takes === result.startsWith('-1'))
      throw new Failure(`${name}: expected ${result}, the association is ${state}`);
    if (!takes || connection === undefined) return;
    let [bytes, ppid, flags, streamId, lifetimeMs, retransmissions] = [numberOf(values[2]), 0, '', 0, 0, -1];
    if (name === 'sctp_sendmsg') {
      ppid = numberOf(typeof values[5] === 'object' ? values[5].items[0]?.value : values[5]);
      flags = textOf(values[6]);
      streamId = numberOf(values[7]);
      lifetimeMs = numberOf(values[8]);
    } else if (name === 'sctp_sendv') {
      const [vector] = groupOf(values[1]).items;
      bytes = numberOf(groupOf(vector?.value).items[1]?.value);
      const info = groupOf(values[5]);
      const send = groupOf(fieldOf(info, 'sendv_sndinfo') ?? info);
      streamId = numberOf(fieldOf(send, 'snd_sid'));
      flags = textOf(fieldOf(send, 'snd_flags'));
      const ppidValue = fieldOf(send, 'snd_ppid');
      ppid = numberOf(typeof ppidValue === 'object' ? ppidValue.items[0]?.value : ppidValue);
      const partial = groupOf(fieldOf(info, 'sendv_prinfo') ?? info);
      const policy = textOf(fieldOf(partial, 'pr_policy'));
      if (policy.endsWith('_RTX')) retransmissions = numberOf(fieldOf(partial, 'pr_value'));
      else if (policy.endsWith('_TTL')) lifetimeMs = numberOf(fieldOf(partial, 'pr_value'));
      else if (policy !== '' && !policy.endsWith('_NONE')) throw new Error(`unsupported policy ${policy}`);
    }
    const message = {
      data: new Uint8Array(bytes).fill(0x79),
      streamId,
      payloadProtocolId: ppid,
      unordered: flags.includes('UNORDERED'),
    };
    const partial = partialReliability.of(connection.association);
    if (partial !== undefined && retransmissions >= 0)
      partial.send(message, { maxRetransmissions: retransmissions });
    else if (partial !== undefined && lifetimeMs > 0) partial.send(message, { lifetimeMs });
    else connection.association.send(message);
  }

  #setOption(socket: Socket, option: string, value: Value | undefined): void {
    const group = groupOf(value);
    const field = (key: string): number => numberOf(fieldOf(group, key));
    const changes: { -readonly [Key in keyof ProtocolParameters]?: ProtocolParameters[Key] } = {};
    const set = (
      key: Extract<keyof ProtocolParameters, `${string}${'Ms' | 'Retransmissions'}`>,
      number: number,
    ): void => {
      if (number > 0) changes[key] = number;
    };
    switch (option) {
      case 'SCTP_RTOINFO':
        set('rtoInitialMs', field('srto_initial'));
        set('rtoMaxMs', field('srto_max'));
        set('rtoMinMs', field('srto_min'));
        break;
      case 'SCTP_INITMSG': {
        const [outbound, inbound] = [field('sinit_num_ostreams'), field('sinit_max_instreams')];
        socket.streams = {
          ...socket.streams,
          ...(outbound > 0 && { outbound }),
          ...(inbound > 0 && { inbound }),
        };
        set('maxInitRetransmissions', field('sinit_max_attempts'));
        break;
      }
      case 'SCTP_PEER_ADDR_PARAMS':
        if (textOf(fieldOf(group, 'spp_flags')).includes('SPP_HB_DISABLE')) changes.heartbeatIntervalMs = 0;
        else set('heartbeatIntervalMs', field('spp_hbinterval'));
        set('pathMaxRetransmissions', field('spp_pathmaxrxt'));
        break;
      case 'SCTP_ASSOCINFO':
        set('associationMaxRetransmissions', field('sasoc_asocmaxrxt'));
        set('cookieLifeMs', field('sasoc_cookie_life'));
        break;
      case 'SCTP_NODELAY':
        changes.noDelay = numberOf(group.items[0]?.value) !== 0;
        break;
      case 'SCTP_DELAYED_SACK':
        set('sackDelayMs', field('sack_delay'));
        break;
      case 'SCTP_EVENTS':
      case 'SCTP_EVENT':
      case 'SCTP_RECVRCVINFO':
      case 'SCTP_ENABLE_STREAM_RESET':
        break;
      case 'SCTP_RESET_STREAMS': {
        const reset = socket.connection && streamReset.of(socket.connection.association);
        const list = fieldOf(group, 'srs_stream_list') as Group | undefined;
        reset?.reset((list?.items ?? []).map((item) => numberOf(item.value)));
        break;
      }
      default:
        throw new Error(`unsupported option ${option}`);
    }
    socket.parameters = { ...socket.parameters, ...changes };
    socket.connection?.association.setParameters(changes);
  }

  #getOption({ connection }: Socket, option: string, expected: Group, want: Want): void {
    if (option === 'SO_ERROR') {
      const error = textOf(expected.items[0]?.value);
      if (error === '0')
        want(
          connection?.isUp === true && connection.down === undefined,
          `no error, got ${connection?.down ?? connection?.association.state ?? 'closed'}`,
        );
      else
        want(
          connection?.down !== undefined && connection.down !== 'closed',
          `${error}, got ${connection?.down ?? connection?.association.state ?? 'closed'}`,
        );
    } else if (option === 'SCTP_STATUS') {
      const status = connection?.association.status();
      const field = (key: string, actual: number | undefined): void =>
        want(numberOf(fieldOf(expected, key), actual) === actual, `${key}, got ${actual ?? 'nothing'}`);
      want(status?.state === 'established', `established, got ${status?.state ?? 'closed'}`);
      field('sstat_instrms', status?.inboundStreams);
      field('sstat_outstrms', status?.outboundStreams);
    } else this.#notes.add(`${option} not looked at`);
  }
}
