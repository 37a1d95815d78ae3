// A request whose client has left is still demand: Traefik logs it with 499, and Envoy with 0.
import { replayWith } from './shared/replay.mjs';

replayWith('traefik', 499);
replayWith('envoy', 0);
