import { type Conversation, parseConversation } from '../../src/index.ts';

export function parseText(text: string, file: string): Conversation {
  return parseConversation(text.split('\n'), file);
}
