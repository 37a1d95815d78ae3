// The manager's page: what each conversation waits for.
import type { ReactNode } from 'react';
import { awaited, failureOf } from '../server/messages.ts';
import { conversations, inbox } from './api.ts';
import { usePolled } from './use-polled.ts';

const labels = {
  approval: 'needs approval',
  answer: 'answer pending',
  question: 'answered',
  failed: 'ended early',
};

async function readRows() {
  const rows = await Promise.all(
    (await inbox.customers()).map(async (customer) => {
      const session = conversations.session({ id: customer });
      const messages = await session.history().finally(() => session.close());
      const [question] = messages.findLast(({ role }) => role === 'user')?.parts ?? [];
      const hasFailed = awaited(messages) === 'question' && failureOf(messages.at(-1)) !== undefined;
      const needs: keyof typeof labels = hasFailed ? 'failed' : awaited(messages);
      return question?.type === 'text' ? [{ customer, text: question.text, needs }] : [];
    }),
  );
  return rows.flat();
}

export function Inbox(): ReactNode {
  const { value: rows, error } = usePolled(readRows);
  return (
    <main>
      <header>
        <h1>Tea shop support: all chats</h1>
      </header>
      <nav className="inbox">
        {error && <p role="alert">{error.message}</p>}
        {rows?.length === 0 && <p>No customer has written yet.</p>}
        {rows?.map(({ customer, text, needs }) => (
          <a
            key={customer}
            href={`${location.search}&customer=${encodeURIComponent(customer)}`}
            data-needs={needs}
          >
            <strong>{customer}</strong>
            <span>{text}</span>
            <small>{labels[needs]}</small>
          </a>
        ))}
      </nav>
    </main>
  );
}
