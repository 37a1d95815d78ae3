import { Readable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { fill, fillCommand } from '../src/engine/command-template.ts';
import { templateChecks } from '../src/engine/template-checks.ts';
import { jobLogHeader, jobLogLine } from '../src/engine/job-log.ts';
import { JobQueue, parseHalt } from '../src/engine/job-queue.ts';
import { resultPaths, tableHeader, tableLine } from '../src/engine/job-results.ts';
import { combinations, splitCommandLine } from '../src/engine/job-values.ts';
import { lineBlocks } from '../src/engine/line-blocks.ts';
import { remainingJobs } from './remaining-jobs.ts';

const values = (...texts: string[]) => ({ seq: 7, values: texts, names: ['beta', 'n'] });

describe('placeholders do what GNU parallel 20221122 does with them', () => {
  test.each([
    ['{} {.} {/} {//} {/.}', 'a/b.c.d', 'a/b.c.d a/b.c b.c.d a b.c'],
    ['{} {.} {/} {//} {/.}', 'x', 'x x x . x'],
    ['{} {.} {/} {//} {/.}', './q', './q ./q q . q'],
    ['{//}', 'y/z/', 'y'],
    ['{//}', '/y', '/'],
    ['{#} ${HOME} {1..3} {x}', 'a', '7 ${HOME} {1..3} {x}'],
  ])('%s with %s', (template, value, expected) => {
    expect(fill(template, values(value))).toBe(expected);
  });

  test('columns by number from both ends, and by name', () => {
    expect(fill('{2} {-1/.} {beta}-{n.} {3}', values('1', 'b/q.w'))).toBe('b/q.w q 1-b/q ');
  });

  test('values are quoted for the shell, and appended if there is no placeholder', () => {
    expect(fillCommand('echo {}', values("it's", 'b'))).toBe(`echo 'it'"'"'s' b`);
    expect(fillCommand('gzip -9', values('a b'))).toBe(`gzip -9 'a b'`);
    expect(fillCommand('echo {#}', values('a'))).toBe('echo 7');
  });
});

test('sources: each with each, linked ones side by side, with columns and their names', () => {
  const { command, sources } = splitCommandLine([
    'echo',
    '-n',
    ':::',
    'a',
    '-1',
    '::::',
    'x',
    'y',
    ':::+',
    '1',
  ]);
  expect(command).toBe('echo -n');
  expect(sources).toEqual([
    { type: 'values', items: ['a', '-1'], isLinked: false },
    { type: 'file', items: ['x'], isLinked: false },
    { type: 'file', items: ['y'], isLinked: false },
    { type: 'values', items: ['1'], isLinked: true },
  ]);
  const others = [
    { rows: [['1'], ['2']], isLinked: false },
    { rows: [['x'], ['y']], isLinked: true },
  ];
  const rows = ['a', 'b'].flatMap((value, index) => [...combinations([value], index, others)]);
  expect(rows.map((row) => row.join(''))).toEqual(['a1x', 'a2y', 'b1x', 'b2y']);
});

test('the log has the columns of GNU parallel, and says what is left to do', () => {
  const record = {
    ...{ seq: 1, host: 'a', startedAtMs: 1_798_090_146_305, runtimeMs: 19, sentBytes: 0, receivedBytes: 20 },
    ...{ exitCode: 0, signal: 0, command: 'sleep 1' },
  };
  const line = jobLogLine(record);
  expect(line).toBe('1\ta\t1798090146.305\t     0.019\t0\t20\t0\t0\tsleep 1\n');
  const log = [
    jobLogHeader,
    line,
    jobLogLine({ ...record, command: 'false', exitCode: 1 }),
    jobLogLine({ ...record, command: 'killed', signal: 9 }),
    jobLogLine({ ...record, command: 'cut' }).trimEnd(),
  ];
  const jobs = ['sleep 1', 'sleep 1', 'false', 'killed', 'cut'].map((command) => ({ command }));
  expect(remainingJobs(jobs, log.join(''))).toEqual(jobs.slice(1));
});

describe('results are where GNU parallel puts them', () => {
  test.each([
    ['out', { values: ['a/b', 'c\\d\te'], names: [] }, 'out/1/a\\_b/2/c\\\\d\\te/stdout'],
    ['out', { values: ['1', 'a'], names: ['x', 'y'] }, 'out/x/1/y/a/stdout'],
    ['my/{2.}', { values: ['1', 'a/b.c'], names: [] }, 'my/a/b'],
    ['my/{#}/', { values: [], names: [] }, 'my/7/stdout'],
    ['out', { values: ['..'], names: [] }, 'out/1/\\../stdout'], // but not outside of the folder
  ])('--results %s with %j', (results, job, expected) => {
    expect(resultPaths(results, { seq: 7, ...job }).stdout).toBe(expected);
  });

  test('there must be a place for each job', () => {
    expect(() => resultPaths('out', { seq: 1, values: [], names: [] })).toThrow('{#}');
    expect(() => resultPaths('out', values('x'.repeat(256)))).toThrow('too long');
  });

  test('a table has the columns of the log, the values and the output', () => {
    const job = { seq: 1, values: ['0', 'a b'], names: ['x'] };
    const record = {
      ...{ seq: 1, host: 'h', startedAtMs: 1_500, runtimeMs: 19.2, sentBytes: 0, receivedBytes: 6 },
      ...{ exitCode: 0, signal: 0, command: 'echo "q"' },
    };
    const outputs = ['a,0\n', ''] as const;
    expect(tableHeader('csv', job) + tableLine('csv', job, record, outputs)).toBe(
      'Seq,Host,Starttime,JobRuntime,Send,Receive,Exitval,Signal,Command,x,V2,Stdout,Stderr\n' +
        '1,h,1.5,0.019,0,6,0,0,"echo ""q""",0,"a b","a,0\n",\n',
    );
    expect(JSON.parse(tableLine('json', job, record, outputs))).toMatchObject({ Seq: 1, V: ['0', 'a b'] });
  });
});

describe('whose fault it was', () => {
  const job = (seq: number) => ({ ...values(), seq, command: '', inputs: [], returns: [] });
  const one = (retries: number) => new JobQueue([job(1)], { retries });

  test('a lost machine costs the job no attempt, until it has lost five', () => {
    const queue = one(1);
    const verdicts = [1, 2, 3, 4, 5].map(() => queue.ended(queue.next() ?? job(0), 'lost'));
    expect(verdicts).toEqual(['again', 'again', 'again', 'again', 'given-up']);
    expect(queue.counts).toMatchObject({ failed: 1, repeated: 4, running: 0 });
    expect(queue.isDone).toBe(true);
  });

  test('a program that fails runs as often as --retries says; one that exceeds its limits does not run again', () => {
    const queue = one(2);
    expect(queue.ended(queue.next() ?? job(0), 'failed')).toBe('again');
    expect(queue.ended(queue.next() ?? job(0), 'lost')).toBe('again');
    expect(queue.ended(queue.next() ?? job(0), 'failed')).toBe('given-up');
    const other = one(9);
    expect(other.ended(other.next() ?? job(0), 'exceeded-time')).toBe('given-up');
  });

  test('a job that exceeds a limit runs again with twice as much, which is no failure, up to the largest', () => {
    const queue = new JobQueue([job(1)], {
      retries: 1,
      memory: { first: 2, largest: 7 },
      time: { first: 1, largest: 1 },
    });
    const first = queue.next() ?? job(0);
    const given = [];
    for (let verdict = 'again'; verdict === 'again'; verdict = queue.ended(first, 'exceeded-memory')) {
      given.push(queue.limitsOf(first));
      queue.next();
    }
    expect(given).toEqual([2, 4, 7].map((memoryBytes) => ({ memoryBytes, timeMs: 1 })));
    expect(queue.ended(first, 'exceeded-time')).toBe('given-up');
  });

  test('--halt: after too many failures no job begins, and with `now` none is waited for', () => {
    const failuresUntilHalt = (halt: string): number => {
      const jobs = Array.from({ length: 100 }, (_, index) => job(index));
      const queue = new JobQueue(jobs, { retries: 1, halt: parseHalt(halt) });
      const running = queue.next() ?? job(0);
      while (queue.waiting > 0) queue.ended(queue.next() ?? job(0), 'failed');
      expect(queue.isDone).toBe(halt.startsWith('now') || halt === '2');
      queue.ended(running, 'lost');
      expect(queue.next()).toBeUndefined();
      expect(queue.isDone).toBe(true);
      return queue.counts.failed;
    };
    expect(['soon,fail=2', '1', '2', 'now,fail=7%', 'soon,fail=1%'].map(failuresUntilHalt)).toEqual([
      2, 1, 1, 7, 1,
    ]);
    expect(() => parseHalt('soon')).toThrow('expected soon,fail=N');
  });

  test('what came back runs first', () => {
    const queue = new JobQueue([job(1), job(2), job(3)], { retries: 1 });
    const first = queue.next() ?? job(0);
    queue.next();
    queue.ended(first, 'returned');
    expect([queue.next()?.seq, queue.next()?.seq, queue.next()]).toEqual([1, 3, undefined]);
    expect(queue.isDone).toBe(false);
  });
});

test('a stream is cut at line ends into blocks of at most the size, unless a line is longer', async () => {
  const cut = async (text: string, blockBytes: number, partBytes: number): Promise<readonly string[]> => {
    const parts = Array.from({ length: Math.ceil(text.length / partBytes) }, (_, index) =>
      Buffer.from(text.slice(index * partBytes, (index + 1) * partBytes)),
    );
    const blocks: string[] = [];
    for await (const block of lineBlocks(Readable.from(parts), blockBytes))
      blocks.push(Buffer.from(block).toString());
    return blocks;
  };
  for (const partBytes of [1, 2, 3, 7, 100]) {
    expect(await cut('a\nb\nc\nlong line\nd\ne', 4, partBytes)).toEqual([
      'a\nb\n',
      'c\n',
      'long line\n',
      'd\ne',
    ]);
    expect(await cut('abcdefghijk', 4, partBytes)).toEqual(['abcdefghijk']);
    expect(await cut('', 4, partBytes)).toEqual([]);
  }
});

test('a command that is too long is rejected before it is scanned', () => {
  const check = templateChecks({ command: 'echo "{}" "{}"', inputs: [], returns: [] }, [], () => undefined);
  expect(() => check(values('$(x)'))).toThrow('the shell would take a value for code');
  expect(() => check(values('$(x)'.repeat(20_000)))).toThrow('the command of job 7 is too long');
});
