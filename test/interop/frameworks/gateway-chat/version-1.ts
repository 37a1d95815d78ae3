// A chat server before the deploy.
import { serve } from 'rserpool/rpc';
import { Chat, options } from './chat.ts';

await serve('chats', Chat, options);
process.send?.('ready');
