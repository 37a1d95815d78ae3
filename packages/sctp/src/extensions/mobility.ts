import type { AttachedExtension, SctpExtension } from '../association/extension.ts';
import { DynamicAddresses, dynamicAddresses } from './dynamic-addresses.ts';
import type { Hmac } from './dynamic-addresses.ts';

/**
 * Dynamic addresses (RFC 5061) without calls by the application, for the option `extensions`. Both roles accept the changes of their peers.
 * @param role 'mobile' follows the addresses of this machine. An association of a 'fixed' endpoint ends when it has lost all of its addresses
 */
export function mobility(hmac: Hmac, role: 'mobile' | 'fixed'): SctpExtension {
  const extension = dynamicAddresses(hmac);
  return {
    ...extension,
    refuses: () => undefined, // a peer that cannot authenticate just cannot move
    attach: (extended, heard): AttachedExtension | undefined => {
      const attached = extension.attach(extended, heard);
      if (attached instanceof DynamicAddresses)
        attached.onAddressesChanged =
          role === 'mobile' ? () => attached.followMachine() : () => extended.block.leaveGoneAddresses();
      return attached;
    },
  };
}
