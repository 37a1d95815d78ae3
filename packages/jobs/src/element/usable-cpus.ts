import { availableParallelism } from 'node:os';
import { posix } from 'node:path';
import { readText } from './process-table.ts';

/** The CPUs of the machine, or fewer if a control group has a quota, as in containers. Node before 22.12 ignores quotas. */
export function usableCpus(read = readText, cores = availableParallelism()): number {
  let cpus = cores;
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(
    /^\d+:([^:]*):(\/.*)$/gm,
  )) {
    if (controllers !== '' && !controllers.split(',').includes('cpu')) continue;
    // Every group around this one limits it too, and a container sees its own group as the root.
    for (let group = path; ; group = posix.dirname(group)) {
      const file = (name: string): string => read(posix.join('/sys/fs/cgroup', controllers, group, name));
      const [quota, period] =
        controllers === ''
          ? file('cpu.max').split(' ')
          : [file('cpu.cfs_quota_us'), file('cpu.cfs_period_us')];
      if (Number(quota) > 0) cpus = Math.min(cpus, Math.ceil(Number(quota) / Number(period)));
      if (group === '/') break;
    }
  }
  return cpus;
}
