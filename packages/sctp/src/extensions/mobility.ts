import type { AttachedExtension, SctpExtension } from '../association/extension.ts';
import { addressOfferType } from '../chunks/address-offer.ts';
import { DynamicAddresses, dynamicAddresses } from './dynamic-addresses.ts';
import type { Hmac } from './dynamic-addresses.ts';

/**
 * Dynamic addresses (RFC 5061) without calls by the application, for the option `extensions`. Both roles accept the changes of their peers.
 * @param role 'mobile' follows the addresses of this machine. An association of a 'fixed' endpoint ends when it has lost all of its addresses
 * @param options with `addsAddresses`, either role replaces a lost address while it has others, and gets a path on each network that both
 * machines join later. The second needs this option at the peer too. Default: false
 */
export function mobility(
  hmac: Hmac,
  role: 'mobile' | 'fixed',
  { addsAddresses = false }: { readonly addsAddresses?: boolean } = {},
): SctpExtension {
  const extension = dynamicAddresses(hmac);
  return {
    ...extension,
    chunkTypes: addsAddresses ? [...extension.chunkTypes, addressOfferType] : extension.chunkTypes,
    refuses: () => undefined, // a peer that cannot authenticate just cannot move
    attach: (extended, heard): AttachedExtension | undefined => {
      const attached = extension.attach(extended, heard);
      if (!(attached instanceof DynamicAddresses)) return attached;
      const peerTakesOffers = heard.chunkTypes.includes(addressOfferType);
      const leaveGone =
        role === 'mobile' ? () => attached.followMachine() : () => extended.block.leaveGoneAddresses();
      const gained = addsAddresses
        ? attached.followGainedAddresses({ peerTakesOffers, leaveGone })
        : undefined;
      attached.onAddressesChanged = () => {
        leaveGone();
        gained?.onAddressesChanged();
      };
      return attached;
    },
  };
}
