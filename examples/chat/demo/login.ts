// A stand-in for your login. It believes every caller: the page's address names the user, and that name is the bearer token.
export interface User {
  readonly name: string;
  readonly isManager: boolean;
}

const userNamed = (name: string): User => ({ name, isManager: name === 'manager' });

/** For the page. */
export function signIn(): { user: User | undefined; authorization: string } {
  const name = new URLSearchParams(location.search).get('user') ?? 'ada';
  const authorization = `Bearer ${encodeURIComponent(name)}`;
  return { user: userOf(authorization), authorization };
}

/** For the server's own calls. */
export const serviceAuthorization = 'Bearer manager';

/** For the server. */
export function userOf(authorization: string | undefined): User | undefined {
  const [, name] = /^Bearer (\w{1,64})$/.exec(authorization ?? '') ?? [];
  return name === undefined ? undefined : userNamed(name);
}
