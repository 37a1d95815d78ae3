import type { RegistrarEvent, RemovalReason } from '@rserpool/pool-engine';
import { userAddressText } from '@rserpool/operations';
import { logLine, type Registrar } from '@rserpool/pool';
import { idText, poolHandleText } from '@rserpool/wire';

/** For somebody who has started a registrar on their own machine, and has no server yet. The programs are those of the package's README. */
export const firstSteps = `
No server has registered yet. This is one, server.mjs; start it as often as you like:

  import { serve } from 'rserpool/rpc';

  const greeter = { hello: ({ name }) => \`Hello, \${name}\` };
  await serve('greeter', greeter, { methods: ['hello'] });
  console.log('serving greeter');

And its client, client.mjs:

  import { connect } from 'rserpool/rpc';

  const greeter = connect('greeter');
  console.log(await greeter.hello({ name: 'Carl' }));
  await greeter.close();

Or use those of this command, and watch them:

  npx --no-install rserpool serve ping-pong
  npx --no-install rserpool ping
  npx --no-install rserpool top
`;

const removals: Readonly<Record<RemovalReason, string>> = {
  deregistered: 'left',
  expired: 'is gone: it has not renewed its registration',
  'keep-alive-unanswered': 'is gone: it does not answer',
  'association-lost': 'is gone: its connection was lost',
  'adoption-failed': 'is gone: its registrar died, and it does not answer',
  reported: 'is gone: clients could not reach it',
  denied: 'is gone: the access file no longer allows it',
  'removed-by-home': 'is gone, says its registrar',
  unlisted: 'is gone, says its registrar',
  'unreachable-from-here': 'cannot be reached from here',
};

/** What happened, in a sentence. @returns undefined if it is of no interest at a terminal */
export function eventSentence(event: RegistrarEvent, { engine }: Registrar): string | undefined {
  const { type, ...fields } = event;
  switch (event.type) {
    case 'serving':
      return undefined;
    case 'registered':
    case 'removed': {
      if (event.type === 'registered' && event.again) return undefined; // its load has changed
      const { poolHandle, elementId } = event;
      const at = engine.handlespace.find(poolHandle, elementId)?.userTransport;
      const place = at === undefined ? '' : ` at ${userAddressText(at)}`;
      const what = event.type === 'registered' ? `joined${place}` : removals[event.reason];
      const size = engine.handlespace.pool(poolHandle)?.size ?? 0;
      const left = size === 1 ? '1 server' : `${size} servers`;
      return `${poolHandleText(poolHandle)}: ${idText(elementId)} ${what} (${left} now)`;
    }
    case 'peer-up':
      return `registrar ${idText(event.registrarId)} works with this one`;
    case 'peer-down':
      return `registrar ${idText(event.registrarId)} ${event.reason === 'dead' ? 'does not answer' : 'is gone'}`;
    case 'takeover':
      return `registrar ${idText(event.byId)} takes care of ${event.elements} servers of ${idText(event.targetId)}`;
    default:
      return logLine(type, fields);
  }
}
