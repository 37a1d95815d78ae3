// A client on two networks listens on one, so the answers of its second path return over the first.
import { twoPaths } from './shared/sctp.mjs';

const neighbourOf = (address) => address.replace(/\d+$/, '1');
const routes = { neighbourOf, sourceTo: () => '10.0.1.1', isOwn: (address) => address.endsWith('.1') };
const { association } = twoPaths(['10.0.1.1'], { routes });
for (const { address, state } of association.status().paths) console.log(address, state);
