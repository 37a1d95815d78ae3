// A stand-in for somebody else's booking service, which acts once for each idempotency key.
import { randomInt } from 'node:crypto';

export interface Table {
  readonly restaurant: string;
  readonly time: string;
  readonly guests: number;
}

export interface Booking extends Table {
  readonly code: string;
}

/** By idempotency key. */
export const bookings = new Map<string, Booking>();

export function findTables(guests: number): Table[] {
  const restaurants = ['Osteria Luna', 'The Copper Pot', 'Little Saigon'];
  return restaurants.map((restaurant) => ({ restaurant, time: `${randomInt(18, 22)}:30`, guests }));
}

export function bookTable(table: Table, key: string, log: (text: string) => void): Booking {
  const known = bookings.get(key);
  const booking = known ?? { ...table, code: `T-${101 + bookings.size}` };
  bookings.set(key, booking);
  log(
    known
      ? `The same key came again, so ${known.code} is not booked twice.`
      : `${table.restaurant} booked ${booking.code}.`,
  );
  return booking;
}
