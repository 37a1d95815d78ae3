// The app's routes, and who may call them. Each customer has one conversation, whose id is the customer's name.
import { type Call, CallError, handler } from 'rserpool/rpc/handler';
import { userOf } from '../demo/login.ts';
import { Conversation, inputs } from './conversation.ts';
import { sessionIds } from './session-ids.ts';
import { store } from './store.ts';

const managersMethods = ['decide', 'customers'];

async function authorize(call: Call, next: () => Promise<unknown>): Promise<unknown> {
  const user = userOf(call.meta['http.authorization']);
  if (user === undefined) throw new CallError('signed-out', 'Please sign in.');
  if (user.isManager) return next();
  if (managersMethods.includes(call.method)) throw new CallError('forbidden', 'Only a manager may do that.');
  if (call.meta['session.id'] !== user.name) throw new CallError('forbidden', 'This is not your chat.');
  return next();
}

export const chatRoute = handler(Conversation, {
  pool: 'chats',
  methods: ['history', 'ask', 'decide', 'answer', 'discard', 'forget'],
  // An answer pays nothing, so a page may discard it. It can never abandon `decide`.
  abandonable: ['answer'],
  inputs,
  store,
  around: authorize,
  // A manager whom the hook has admitted acts in the customer's name.
  owner: (call) => call.meta['session.id'],
});

export const inboxRoute = handler(
  { customers: () => sessionIds('chats') },
  { pool: 'inbox', methods: ['customers'], around: authorize },
);
