// The store for Redis, as the manual of 1.0.0 prints it.
import { Redis } from 'ioredis';

// A write that is sent again would report that it has lost to itself. The timeout ends a silent connection.
const redis = new Redis(process.env.REDIS_URL, {
  autoResendUnfulfilledCommands: false,
  socketTimeout: 5_000,
});
const compareAndSet = `
  if (redis.call('HGET', KEYS[1], 'tag') or '') ~= ARGV[1] then return 0 end
  redis.call('HSET', KEYS[1], 'tag', ARGV[2], 'value', ARGV[3])
  return 1`;

const store = {
  async get(name) {
    const [tag, value] = await redis.hmget(`session:${name}`, 'tag', 'value');
    return tag === null ? undefined : { tag, value };
  },
  async set(name, { tag, value }, expectedTag) {
    return (await redis.eval(compareAndSet, 1, `session:${name}`, expectedTag, tag, value)) === 1;
  },
};

export { redis, store };
