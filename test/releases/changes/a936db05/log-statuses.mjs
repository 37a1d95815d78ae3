// Corrects 0.5.0: a replay took Traefik's WebSockets for requests that had failed.
import { replayWith } from './shared/replay.mjs';

replayWith('traefik', 0);
