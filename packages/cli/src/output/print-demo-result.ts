import type { DemoResult } from '@rserpool/demo';
import { nameOf } from '@rserpool/web/cast';
import { counted } from '@rserpool/web/events';
import type { Output } from './output.ts';

export function printDemoResult(result: DemoResult, output: Output): void {
  output.table(
    ['user', 'sent', 'answered', 'lost', 'sent again', 'duplicated', 'failovers', 'failover times'],
    result.users.map((user) => [
      user.user,
      ...[user.sent, user.answered, user.lost, user.resent, user.duplicated, user.failovers.length].map(
        String,
      ),
      user.failovers.map(({ durationMs }) => `${durationMs.toFixed(0)} ms`).join(', '),
    ]),
  );
  output.line('');
  output.table(
    ['taken over by', 'from', 'what', 'after'],
    [
      ...result.takeovers.map(({ byId, targetId, elements, afterMs }) => [
        nameOf(byId),
        nameOf(targetId),
        counted(elements, 'server'),
        `${afterMs.toFixed(0)} ms`,
      ]),
      ...result.users.flatMap(({ user, failovers }) =>
        failovers.map(({ fromElementId, toElementId, durationMs }) => [
          nameOf(toElementId),
          nameOf(fromElementId),
          `session of ${user}`,
          `${durationMs.toFixed(0)} ms`,
        ]),
      ),
    ],
  );
  output.line('');
  const { parts, complete, missingPoints } = result.pictures;
  output.table(
    ['parts of pictures', 'complete pictures', 'points missing'],
    [[parts, complete, missingPoints].map(String)],
  );
  output.line('');
}
