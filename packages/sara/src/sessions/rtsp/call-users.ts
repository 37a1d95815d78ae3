import type { Call } from '../call.ts';
import { callKey } from '../call.ts';

/** What the connections of one call share. */
export interface SharedStreams {
  /** URLs of the streams over UDP, by their first port. */
  readonly urls: Map<number, string>;
  /** A stream is interleaved in a connection, and cannot outlive it. */
  isInterleaved: boolean;
}

/** The connections that use each call. A call has one, unless it is lasting: then it may have none, or several. */
export class CallUsers<User> {
  readonly #calls = new Map<string, { readonly users: Set<User>; readonly streams: SharedStreams }>();

  of(key: string): readonly User[] {
    return [...(this.#calls.get(key)?.users ?? [])];
  }

  add(call: Call, user: User): SharedStreams {
    const key = callKey(call);
    const entry = this.#calls.get(key) ?? {
      users: new Set<User>(),
      streams: { urls: new Map(call.rtsp?.streamUrls), isInterleaved: false },
    };
    this.#calls.set(key, entry);
    entry.users.add(user);
    return entry.streams;
  }

  delete(key: string, user: User): void {
    const users = this.#calls.get(key)?.users;
    if (users?.delete(user) === true && users.size === 0) this.#calls.delete(key);
  }
}
