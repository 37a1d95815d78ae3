import type { SipAddress } from '../src/sessions/address.ts';
import type { ConnectedScene } from './connected-scene.ts';
import { ear, first, outside, voice } from './scene.ts';
import { audio, request } from './signalling.ts';
import type { Request, Sent } from './signalling.ts';

export interface Device {
  readonly user: string;
  /** Its Via and Contact. */
  readonly from: SipAddress;
  readonly instance?: string;
}

export const browser: Device = {
  user: 'anna@example.org',
  from: { host: 'k3x9.invalid', port: 5060, transport: 'ws' },
};
export const home: SipAddress = { ...outside, transport: 'ws' };
export const elsewhere: SipAddress = { ...home, host: '203.0.113.9' };

let registerCount = 0;

/** @returns the REGISTER as the server gets it */
export function sendRegister(
  scene: ConnectedScene,
  { user, from, instance }: Device,
  flow: SipAddress,
  given: Partial<Request> = {},
): Sent {
  const number = ++registerCount;
  const text = request({ method: 'REGISTER', from, callId: `register-${number}`, number, ...given })
    .replaceAll(/\w+@example.org/g, user)
    .replace(
      /Contact.*/,
      instance === undefined ? '$&' : `$&;reg-id=1;+sip.instance="<urn:uuid:${instance}>"`,
    );
  return first(scene.take(text, flow));
}

/** A device registers over a new flow. @returns that flow */
export function register(
  scene: ConnectedScene,
  device: Device,
  source: SipAddress,
  given?: Partial<Request>,
): SipAddress {
  const flow = source.transport === undefined ? source : scene.connect(source);
  scene.reply(sendRegister(scene, device, flow, given), 200);
  return flow;
}

/** An answered call, with the device's user in From. */
export function callFrom(scene: ConnectedScene, { user, from }: Device, flow: SipAddress): void {
  const text = request({ method: 'INVITE', from, body: audio(ear) }).replace('anna@example.org', user);
  scene.reply(first(scene.take(text, flow)), 200, { body: audio(voice) });
}
