import { type HostAndPort, hostAndPortText, parseHostAndPort } from '@rserpool/pool/internal';

/** All that another machine needs to join a demo. */
export interface Invitation extends HostAndPort {
  readonly secret: string;
}

export const secretBytes = 16;

/** `10.0.0.1:40000/SECRET` */
export function invitationText(invitation: Invitation): string {
  return `${hostAndPortText(invitation)}/${invitation.secret}`;
}

/** @throws Error, which does not repeat the secret */
export function parseInvitation(text: string): Invitation {
  const [, address, secret = ''] = /^(.+:\d+)\/([\da-f]+)$/.exec(text.trim()) ?? [];
  if (address === undefined || secret.length !== 2 * secretBytes)
    throw new Error(
      `expected host:port/secret as demo --invite prints it, with ${2 * secretBytes} digits of secret`,
    );
  return { ...parseHostAndPort(address, { host: '127.0.0.1', port: 0 }), secret };
}
