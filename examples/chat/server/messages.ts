// What the server and the page read from a conversation's messages.
import {
  type DynamicToolUIPart,
  type ToolUIPart,
  type UIMessage,
  type UIMessageChunk,
  isToolUIPart,
} from 'ai';

/** The SDK's type for results of tools that are still running can hold a URL, which is not plain data. Our tools have no such results. */
type Plain<Part> = Part extends unknown ? Omit<Part, 'runningToolResults'> : never;
export type Message = Omit<UIMessage, 'parts'> & { parts: Plain<UIMessage['parts'][number]>[] };
export type Chunk = Plain<UIMessageChunk>;

export interface AnswerMetadata {
  /** Why the answer ended early. The user sees it, but the model does not. */
  failure?: string;
}

/** The uses of tools in the last message. */
export function toolUsesOf(messages: UIMessage[]): (ToolUIPart | DynamicToolUIPart)[] {
  return messages.at(-1)?.parts.filter(isToolUIPart) ?? [];
}

/** What the conversation needs next. */
export function awaited(messages: UIMessage[]): 'question' | 'approval' | 'answer' {
  const requests = toolUsesOf(messages).filter(({ approval }) => approval);
  if (requests.some(({ state }) => state === 'approval-requested')) return 'approval';
  return requests.length > 0 || messages.at(-1)?.role === 'user' ? 'answer' : 'question';
}

export function countPaidRefunds(messages: UIMessage[]): number {
  const uses = messages.flatMap(({ parts }) => parts.filter(isToolUIPart));
  return uses.filter(({ approval, state }) => approval && state === 'output-available').length;
}

export const failureOf = (message?: UIMessage): string | undefined =>
  (message?.metadata as AnswerMetadata | undefined)?.failure;
