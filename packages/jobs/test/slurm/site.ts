import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { until } from '@rserpool/testkit/until';
import { nodeCpus, slurm } from './cluster.ts';

/** Each job meets SIGTERM in another way. They wait until the file `go` exists. */
const jobScript = `
echo >>"$1/attempts-$2"
pause() { [ -e "$1/go" ] || sleep 600; }
case $2 in
  dies) [ -e "$1/go" ] || exec sleep 600 ;;
  reports) pause "$1" || exit ;;
  fails) pause "$1" || exit 1 ;;
  succeeds) pause "$1" || exit 0 ;;
esac
cat input`;
const jobNames = ['dies', 'reports', 'fails', 'succeeds'];

/** One scenario's node, and its user's folder. */
export class Site {
  readonly node: string;
  readonly folder: string;
  readonly #nodeTmpdir: string;

  constructor(root: string, node: string) {
    this.node = node;
    this.folder = join(root, `user-${node}`);
    this.#nodeTmpdir = join(root, `tmp-${node}`);
    mkdirSync(this.folder);
    mkdirSync(this.#nodeTmpdir);
    writeFileSync(join(this.folder, 'job.sh'), jobScript);
    writeFileSync(join(this.folder, 'input'), 'whole\n');
  }

  /** @param within a command that runs the process */
  run(slurmOptions: string, words: readonly string[], within: readonly string[] = []): CliProcess {
    const options = ['--slurm', '1', '--slurm-options', `-w ${this.node} ${slurmOptions}`];
    return new CliProcess(['run', ...options, '--tmpdir', this.#nodeTmpdir, ...words], {
      within: ['env', '-C', this.folder, ...within],
    });
  }

  /** Fills one machine with waiting jobs. */
  runWaitingJobs(slurmOptions = ''): CliProcess {
    const files = ['--basefile', 'job.sh', '--basefile', 'input'];
    const words = ['-k', '--tag', ...files, `sh job.sh ${this.folder}`, ':::', ...jobNames];
    return this.run(`-c ${nodeCpus} ${slurmOptions}`, words);
  }

  /** Waits until each job has begun this often. */
  async attempts(count: number): Promise<void> {
    const countOf = (name: string): number => {
      const path = join(this.folder, `attempts-${name}`);
      return existsSync(path) ? readFileSync(path).length : 0;
    };
    await until(() =>
      assert.deepEqual(
        jobNames.map(countOf),
        jobNames.map(() => count),
      ),
    );
    assert.notDeepEqual(this.#leftFiles(), []);
  }

  /** Attempts that begin from now on end at once. */
  letJobsEnd(): void {
    writeFileSync(join(this.folder, 'go'), '');
  }

  /** The identifiers of the node's allocations. */
  allocations(): Promise<string> {
    return slurm('squeue', '-h', '-w', this.node, '-o', '%i');
  }

  async assertWholeResults(run: CliProcess): Promise<void> {
    const { code, stdout, stderr } = await run.end();
    const expected = jobNames.map((name) => `${name}\twhole`).join('\n');
    assert.deepEqual({ code, stdout }, { code: 0, stdout: expected }, `${code}\n${stdout}\n${stderr}`);
  }

  async assertNothingLeft(): Promise<void> {
    await until(async () => (await this.allocations()) === '');
    assert.deepEqual(this.#leftFiles(), []);
  }

  #leftFiles(): readonly string[] {
    return readdirSync(this.#nodeTmpdir);
  }
}
