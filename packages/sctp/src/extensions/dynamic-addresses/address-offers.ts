import { Alarm } from '../../association/alarm.ts';
import type { ControlBlock } from '../../association/control-block.ts';
import type { Path } from '../../association/path.ts';
import { addressOfferSizeBytes, decodeAddressOffer, writeAddressOffer } from '../../chunks/address-offer.ts';
import type { AddressOfferChunk } from '../../chunks/address-offer.ts';
import { maxOfferedAddresses } from '../../limits.ts';
import type { PacketReader } from '../../packet/packet-reader.ts';

/** Offers are not urgent. They are repeated at this pace, and their loss counts against neither a path nor the peer. */
const repeatMs = 2_000;

/** Sends and acknowledges address offers. */
export class AddressOffers {
  readonly #block: ControlBlock;
  readonly #repeat: Alarm;
  #sequence = 0;
  /** The addresses of the offer that awaits its answer. */
  #unanswered: readonly string[] = [];

  constructor(block: ControlBlock) {
    this.#block = block;
    this.#repeat = new Alarm(block.host, () => this.#send());
  }

  /** The new offer includes the addresses of an unanswered one. */
  offer(addresses: readonly string[]): void {
    this.#sequence = (this.#sequence + 1) >>> 0;
    this.#unanswered = [...new Set([...addresses, ...this.#unanswered])].slice(0, maxOfferedAddresses);
    this.#send();
  }

  /** Throws MalformedChunk. @returns the addresses that the peer offers; none for an answer */
  onChunk(packet: PacketReader, path: Path): readonly string[] {
    const { isAnswer, sequence, addresses } = decodeAddressOffer(packet);
    if (isAnswer) {
      if (sequence === this.#sequence) this.#unanswered = [];
      return [];
    }
    const answer: AddressOfferChunk = { isAnswer: true, sequence, addresses: [] };
    this.#block.answer(this.#block.answerPath(path), addressOfferSizeBytes(answer), (writer) =>
      writeAddressOffer(writer, answer),
    );
    return addresses;
  }

  end(): void {
    this.#repeat.end();
  }

  #send(): void {
    const { link, paths, state } = this.#block;
    const addresses = this.#unanswered.filter((address) => link.localAddresses.includes(address));
    if (addresses.length === 0 || state !== 'established') return;
    const chunk: AddressOfferChunk = { isAnswer: false, sequence: this.#sequence, addresses };
    if (paths.forData.state !== 'unconfirmed')
      this.#block.sendChunk(
        paths.forData,
        (writer) => writeAddressOffer(writer, chunk),
        addressOfferSizeBytes(chunk),
      );
    this.#repeat.set(repeatMs);
  }
}
