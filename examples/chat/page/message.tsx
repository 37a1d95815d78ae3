// One message, with its texts and the tools that it has used.
import { getToolName, isToolUIPart } from 'ai';
import type { UIMessage } from 'ai';
import type { ReactNode } from 'react';
import { failureOf } from '../server/messages.ts';

const endings: Record<string, string> = {
  'approval-requested': 'pending',
  'output-available': 'done',
  'output-denied': 'denied',
  'output-error': 'error',
};

export function Message({ message, isLive }: { message: UIMessage; isLive: boolean }): ReactNode {
  const open = isLive ? 'running' : 'stopped';
  const failure = failureOf(message);
  return (
    <article className={message.role}>
      {message.parts.map((part, index) => {
        if (part.type === 'text')
          return (
            <p key={index} data-state={part.state === 'streaming' ? open : 'done'}>
              {part.text}
            </p>
          );
        if (!isToolUIPart(part)) return null;
        const state = endings[part.state] ?? open;
        return (
          <details key={index} data-state={state} open={state === 'error'}>
            <summary>
              <code>{getToolName(part)}</code>
              <span>
                {Object.entries(part.input ?? {})
                  .map((entry) => entry.join(': '))
                  .join(', ')}
              </span>
              <small>{state}</small>
            </summary>
            <pre>{part.errorText ?? JSON.stringify(part.output ?? part.input, null, 2)}</pre>
          </details>
        );
      })}
      {failure && <p role="alert">{failure}</p>}
    </article>
  );
}
