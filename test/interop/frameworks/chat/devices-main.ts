// Uses one conversation of examples/chat from several browsers, while its servers and PostgreSQL are killed.
// Each server is a `handler`, so it is also the holder of the sessions that it runs.
import * as devices from './devices.ts';
import { killAtRandom } from './random-kills.ts';
import { end, startSiteWith } from './setup.ts';

// A sweep finishes any site's calls, so the sites that sweep come last.
const site = await startSiteWith('scripted');
await devices.continueElsewhere(site);
await devices.approveThroughOutages(site);
await devices.closeManagersTab(site);
await devices.approveTwice(site);
await devices.rejectOthers(site);

await killAtRandom(await startSiteWith('mock', { wordMs: 20 }));

const sweeping = await startSiteWith('scripted', { sweepMs: 1_000 });
await devices.sweepLostAnswer(sweeping);
await devices.sweepLostRefund(sweeping);
await devices.outlastPatience(sweeping);
await end();
