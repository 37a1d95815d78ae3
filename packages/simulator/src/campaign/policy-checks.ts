import { randomUUID } from 'node:crypto';
import { isPolicyFile } from '../scenario.ts';
import { sampleOf } from './repeat-check.ts';
import type { MadeRun, Repeatability } from './repeat-check.ts';
import type { StoreEntry } from './run-store.ts';
import type { Failure, Task } from './task.ts';

const hiddenInput =
  'the policy reads something beside its code and parameters, such as a file, a variable or a package';

/**
 * Decides which stored runs of policy files a campaign uses. The runs that one earlier campaign has made of one policy are used or
 * discarded together, since they had the same hidden inputs. Discarded runs stay in the store, and count again when the inputs are back.
 */
export class PolicyChecks {
  /** Marks the runs that are made now. */
  readonly campaign = randomUUID();
  readonly #entriesOf: (task: Task) => readonly StoreEntry[];
  readonly #repeat: (runs: readonly MadeRun[]) => Promise<Repeatability>;
  readonly #warn: (text: string) => void;
  /** By {@link groupOf}. */
  readonly #verdicts = new Map<string, Repeatability>();
  readonly #randomPolicies = new Set<string>();
  readonly #timedPolicies = new Set<string>();
  readonly #firstMade = new Map<string, MadeRun>();

  constructor(
    entriesOf: (task: Task) => readonly StoreEntry[],
    repeat: (runs: readonly MadeRun[]) => Promise<Repeatability>,
    warn: (text: string) => void,
  ) {
    this.#entriesOf = entriesOf;
    this.#repeat = repeat;
    this.#warn = warn;
  }

  /** The newest stored run that no check has discarded. */
  trusted(task: Task): StoreEntry | undefined {
    const policy = policyOf(task);
    return this.#entriesOf(task).findLast(
      (entry) =>
        entry.campaign === this.campaign ||
        (!this.#randomPolicies.has(policy) &&
          (this.#verdicts.get(groupOf(task, entry)) ?? 'same') === 'same'),
    );
  }

  /** Repeats some stored runs, until all that {@link trusted} gives for these tasks belong to groups that have passed. */
  async checkStored(tasks: readonly Task[]): Promise<void> {
    const changed = new Set<string>();
    for (let next = this.#unchecked(tasks); next !== undefined; next = this.#unchecked(tasks)) {
      const { group, policy, runs } = next;
      const verdict = await this.#repeat(sampleOf(runs));
      this.#verdicts.set(group, verdict);
      if (verdict === 'random') this.#foundRandom(policy);
      if (verdict !== 'changed' || changed.has(policy)) continue;
      changed.add(policy);
      this.#warn(`${policy}: stored runs give other results now, so they are not used: ${hiddenInput}`);
    }
  }

  made(run: MadeRun): void {
    const policy = policyOf(run.task);
    if (isPolicyFile(policy) && !this.#firstMade.has(policy)) this.#firstMade.set(policy, run);
    if (run.hasRealTimer !== true || this.#timedPolicies.has(policy)) return;
    this.#timedPolicies.add(policy);
    this.#warn(
      `${policy} calls setTimeout() or setInterval(), which never fire in a simulation: use host.setTimer(delayMs, callback)`,
    );
  }

  /** Repeats the first new run of each policy. @returns the policies whose new runs may have had different inputs */
  async checkMade(): Promise<Map<string, Failure>> {
    const failures = new Map<string, Failure>();
    for (const [policy, run] of this.#firstMade) {
      const verdict = this.#randomPolicies.has(policy) ? undefined : await this.#repeat([run]);
      if (verdict === 'random') this.#foundRandom(policy);
      if (verdict !== 'changed') continue;
      const failure = `the first run gives other results when it is repeated here: ${hiddenInput}, which has changed or differs between machines`;
      failures.set(policy, { failure, stack: '' });
    }
    this.#firstMade.clear();
    return failures;
  }

  #unchecked(tasks: readonly Task[]): { group: string; policy: string; runs: MadeRun[] } | undefined {
    const stored = tasks.flatMap((task) => {
      const entry = this.trusted(task);
      if (entry === undefined || entry.campaign === this.campaign) return [];
      const group = groupOf(task, entry);
      return this.#verdicts.has(group) ? [] : { ...entry, task, group };
    });
    const [first] = stored;
    if (first === undefined) return undefined;
    const runs = stored.filter(({ group }) => group === first.group);
    runs.sort((one, other) => one.position - other.position);
    return { group: first.group, policy: policyOf(first.task), runs };
  }

  /** Its numbers are still a fair sample, so this is no failure. */
  #foundRandom(policy: string): void {
    this.#randomPolicies.add(policy);
    this.#warn(
      `${policy} gives other results each time for the same seed, so its stored runs cannot be checked and are never used: ` +
        'replace Math.random() by host.randomUint32(), and the clock by host.nowMs()',
    );
  }
}

function policyOf({ scenario: { policy } }: Task): string {
  return typeof policy === 'string' ? policy : '';
}

function groupOf(task: Task, { campaign = '' }: StoreEntry): string {
  return `${campaign} ${policyOf(task)}`;
}
