// An unknown option may be a misspelt one, whose default would then hold in its place. So it is an error.
import { SctpError } from '../sctp-error.ts';
import type { BindOptions, SocketConnectOptions, SocketOptions } from './sctp-socket.ts';

/** Makes the compiler find a forgotten name. */
type Names<Options> = Readonly<Record<keyof Options, true>>;

export const socketOptionNames: Names<SocketOptions> = {
  addresses: true,
  port: true,
  udpPort: true,
  peerUdpPorts: true,
  mtuBytes: true,
  offersLifelines: true,
  link: true,
  parameters: true,
  limits: true,
  streams: true,
  extensions: true,
  closeTimeoutMs: true,
  processingTimeoutMs: true,
  log: true,
};

export const bindOptionNames: Names<BindOptions> = { ...socketOptionNames, backlog: true };

export const connectOptionNames: Names<SocketConnectOptions> = {
  parameters: true,
  streams: true,
  signal: true,
};

/** @throws SctpError invalid-argument */
export function rejectUnknownOptions(owner: string, options: object, known: object): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(known, name)) continue;
    const text = `${owner}: there is no option '${name}'. Remove it, or use one of ${Object.keys(known).join(', ')}.`;
    throw new SctpError('invalid-argument', text);
  }
}
