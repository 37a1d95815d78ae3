import type { DemoEnd, DemoMove } from '@rserpool/demo';
import { nameOf } from '@rserpool/live-page/cast';
import { counted, totalName, totalValue } from '@rserpool/live-page/wording';
import type { Output } from './output.ts';

/** Prints the demo's last screen, which ends with the totals of the page's header. */
export function printDemoResult(
  { result, moves, totals }: DemoEnd,
  output: Pick<Output, 'table' | 'line'>,
): void {
  const table: Output['table'] = (head, rows) => {
    if (rows.length === 0) return;
    output.table(head, rows);
    output.line('');
  };
  table(
    ['client', 'pings sent', 'answered', 'lost', 'sent again', 'duplicated'],
    result.users.map(({ user, sent, answered, lost, resent, duplicated }) =>
      [user, sent, answered, lost, resent, duplicated].map(String),
    ),
  );
  table(
    ['registrar', 'took over', 'from', 'after'],
    result.takeovers.map(({ byId, targetId, elements, afterMs }) => [
      nameOf(byId),
      counted(elements, 'server'),
      nameOf(targetId),
      `${afterMs} ms`,
    ]),
  );
  table(['moved session', 'from', 'to', 'pause'], moves.map(moveRow));
  // No ping waits once the clients have ended.
  const shown = totals.filter(({ of }) => of !== 'waiting-pings');
  table(
    ['in total', ''],
    shown.map((total) => [totalName(total), totalValue(total)]),
  );
}

function moveRow({ user, event }: DemoMove): string[] {
  const session = event.type === 'moved' ? `${user}'s pings` : `part ${event.part} of ${user}'s picture`;
  return [session, event.from, event.to, `${event.pauseMs} ms`];
}
