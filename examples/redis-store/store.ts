// Keeps named sessions in Redis: a hash for each entry, and a set of the unfinished ones.
import { Redis } from 'ioredis';
import type { Store } from 'rserpool/rpc/handler';

export const redis = new Redis(process.env['REDIS_URL'] ?? 'localhost', {
  maxRetriesPerRequest: 0, // never resend a write
  socketTimeout: 5_000,
  reconnectOnError: ({ message }) => message.includes('READONLY'),
});

// Replicas reject this script, which prevents stale reads.
const read = `#!lua flags=allow-oom
  return redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2))`;
const write = `
  if (redis.call('HGET', KEYS[1], 'tag') or '') ~= ARGV[1] then return 0 end
  redis.call('HSET', KEYS[1], 'tag', ARGV[2], 'value', ARGV[3])
  redis.call(ARGV[4], KEYS[2], ARGV[5])
  return 1`;

export const store: Store = {
  async get(name) {
    const fields = await redis.eval(read, 1, `session:${name}`, 'HMGET', 'tag', 'value');
    const [tag, value] = fields as [string, string];
    return tag ? { tag, value } : undefined;
  },
  async set(name, { tag, value }, expectedTag, facts) {
    const args = [expectedTag, tag, value, facts?.isUnfinished ? 'SADD' : 'SREM', name];
    return (await redis.eval(write, 2, `session:${name}`, 'sessions:unfinished', ...args)) === 1;
  },
  delete: (name) => redis.del(`session:${name}`),
  async listUnfinished(prefix) {
    const names = (await redis.eval(read, 1, 'sessions:unfinished', 'SMEMBERS')) as string[];
    return names.filter((name) => name.startsWith(prefix));
  },
};
