// A chat server after the deploy: chats have a title. Version 1 keeps fields that it does not know, so a rollback loses nothing.
import { serve } from 'rserpool/rpc';
import { Chat, options } from './chat.ts';
import type { History } from './chat.ts';

const titleOf = (question = ''): string => question.split(' ').slice(0, 4).join(' ');

class TitledChat extends Chat {
  title = '';

  override history(): History {
    return { ...super.history(), title: this.title };
  }

  override ask(question: string): void {
    super.ask(question);
    this.title ||= titleOf(question);
  }
}

await serve('chats', TitledChat, {
  ...options,
  // This runs whenever a chat comes to this server, also in the middle of an answer. So it leaves a title alone.
  migrate(chat) {
    chat.title ||= titleOf(chat.exchanges[0]?.question);
  },
});
process.send?.('ready');
