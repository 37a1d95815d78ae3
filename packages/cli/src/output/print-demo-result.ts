import type { DemoMove, DemoResult } from '@rserpool/demo';
import { nameOf } from '@rserpool/live-page/cast';
import { counted, totalName } from '@rserpool/live-page/wording';
import type { Output } from './output.ts';

/** Prints the demo's last screen. Its totals have the names and values of those on the live page. */
export function printDemoResult(result: DemoResult, moves: readonly DemoMove[], output: Output): void {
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
    ['taken over by', 'from', 'what', 'after'],
    [
      ...result.takeovers.map(({ byId, targetId, elements, afterMs }) => [
        nameOf(byId),
        nameOf(targetId),
        counted(elements, 'server'),
        `${afterMs.toFixed(0)} ms`,
      ]),
      ...moves.map(moveRow),
    ],
  );
  const { complete, missingPoints } = result.pictures;
  const totals = ['moved-sessions', 'pictures', 'lost-points'] as const;
  table(
    totals.map((of) => totalName({ of })),
    [[moves.length, complete, missingPoints].map(String)],
  );
}

function moveRow({ user, event }: DemoMove): string[] {
  const [session, afterMs] =
    event.type === 'moved'
      ? [`${user}'s pings`, event.tookMs]
      : [`part ${event.part} of ${user}'s picture`, event.pauseMs];
  return [event.to, event.from, session, `${afterMs.toFixed(0)} ms`];
}
