import type { PoolElement } from '@rserpool/pool';
import { serveSessions } from '../serve-sessions.ts';
import type { ServiceOptions } from '../serve-sessions.ts';

/** The pool that RSPLIB's daytime server uses. */
export const daytimePool = 'DaytimePool';

/**
 * Registers an element that sends the local time, and ends the session. A user that stays fails over, and gets the time again.
 * @throws RSerPoolError like PoolElement.register
 */
export function serveDaytime(options: ServiceOptions = {}): Promise<PoolElement> {
  return serveSessions({ ...options, pool: options.pool ?? daytimePool }, async (session) => {
    session.warnsOfUnread = false;
    await session.send(daytimeLine(new Date()), { payloadProtocolId: 0 });
    void session.close();
  });
}

/** RSPLIB's format: `Friday, 05-March-2027 09:07:02.041000`. A date knows no microseconds. */
export function daytimeLine(date: Date): string {
  const padded = (value: number, digits = 2): string => String(value).padStart(digits, '0');
  const weekday = date.toLocaleDateString('en-US', { weekday: 'long' });
  const month = date.toLocaleDateString('en-US', { month: 'long' });
  const day = `${padded(date.getDate())}-${month}-${date.getFullYear()}`;
  const time = `${padded(date.getHours())}:${padded(date.getMinutes())}:${padded(date.getSeconds())}`;
  return `${weekday}, ${day} ${time}.${padded(1_000 * date.getMilliseconds(), 6)}\n`;
}
