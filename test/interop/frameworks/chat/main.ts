// Interrupts examples/chat in Chromium. The page, the stored conversation, the model's prompts and the shop's refunds must agree.
import { discardAndDeny, interruptEverywhere, stopAtOnce, stopEverywhere } from './interruptions.ts';
import * as users from './hasty-users.ts';
import * as providers from './model-and-shop.ts';
import * as others from './other-failures.ts';
import { end, openDevice, startSiteWith } from './setup.ts';
import { stopAtEachItem } from './stop-at-each-item.ts';

const page = await openDevice((await startSiteWith('scripted')).url);
for (const event of ['Kill servers', 'Deploy', 'Reload']) await interruptEverywhere(page, event);
for (const events of [[], ['Reload', 'Kill servers']]) await stopEverywhere(page, events);
await stopAtOnce(page);
await discardAndDeny(page);
await others.failNetwork(page);
await others.failProvider(page);
await others.useSeveralTools(page);
await others.duplicateTab(page);
await others.answerAtLength(page);
await providers.delayModel(page);
await providers.hangModelAndLookup(page);
await providers.failLookup(page);
await providers.refuseRefund(page);
await providers.hangRefund(page);
await users.denyTooLate(page);
await users.doubleClick(page);
await users.deleteDuringRefund(page);
await users.stopOffline(page);
await users.findLinks(page);

const { url } = await startSiteWith('mock');
await page.goto(url);
await others.talkInPieces(page);
await others.useMockModel(page);
await others.pressBackAfterClearing(page);
await stopAtEachItem(url);

// A sweep finishes any site's calls, so this site comes last.
await page.goto((await startSiteWith('scripted', { sweepMs: 1_000 })).url);
await providers.failRefund(page);
await end();
