import { poolHandle, poolHandleText, printable } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import { identityPattern } from './identity-pattern.ts';
import { spiffeProblem, usableNames } from './spiffe.ts';
import type { ProvedNames } from './spiffe.ts';

const roles = ['registrar', 'serve', 'advertise', 'use', 'operate'] as const;

export type Role = (typeof roles)[number];

/** What a peer has proved by TLS, or only its identity. */
export type Principal = ProvedNames | string | undefined;

/** The pools of one role of an identity. */
interface Pools {
  readonly patterns: string[];
  readonly names: Set<string>;
  /** Of patterns that end with `*`. */
  readonly prefixes: string[];
}

type Grants = Partial<Record<Role, Pools>>;

type Patterns = Map<string, { readonly expression: RegExp; readonly grants: Grants }>;

const form = 'IDENTITY registrar, IDENTITY operate, IDENTITY serve POOL... or IDENTITY use POOL...';

/** Who may do what: the content of an access file (docs/operations/security.md). What it does not allow is denied. */
export class AccessRules {
  readonly #grants = new Map<string, Grants>();
  /** The rules that begin with `match`, by their pattern. Without that word a `*` is part of a name, as in a wildcard certificate. */
  readonly #matched: Patterns = new Map();
  /** The rules that begin with `uri` or `dns`, which test the alternative names. */
  readonly #named: Patterns = new Map();

  /** @throws SyntaxError that names the line */
  constructor(lines: readonly string[]) {
    for (const [index, line] of lines.entries()) {
      const problem = this.#add(wordsOf(line));
      // The line is not shown: it may be a secret, from a file that was named by mistake.
      if (problem !== undefined) throw new SyntaxError(`line ${index + 1}: expected ${problem}`);
    }
    if (this.#grants.size + this.#matched.size + this.#named.size === 0)
      throw new SyntaxError(`expected at least one rule: ${form}`);
  }

  /** Those that the file names, without patterns. */
  get identities(): readonly string[] {
    return [...this.#grants.keys()];
  }

  get identityPatterns(): readonly string[] {
    return [...this.#matched.keys(), ...this.#named.keys()];
  }

  get judgesNames(): boolean {
    return this.#named.size > 0;
  }

  knows(peer: Principal): boolean {
    return this.#grantsOf(peer).length > 0;
  }

  /** @param pool without it: whether the identity has the role at all */
  allows(peer: Principal, role: Role, pool?: PoolHandle): boolean {
    return this.#grantsOf(peer).some(
      ({ [role]: pools }) => pools !== undefined && (pool === undefined || contains(pools, pool)),
    );
  }

  /** @returns why the identity may not do this; undefined if it may */
  denial(peer: Principal, role: Role, pool?: PoolHandle): string | undefined {
    if (this.allows(peer, role, pool)) return undefined;
    const { identity, names = [] } = typeof peer === 'object' ? peer : { identity: peer };
    if (identity === undefined) return 'access denied: the peer has shown no certificate or key with a name';
    const shown = this.judgesNames ? ` (${names.join(', ').slice(0, 120) || 'no URI or DNS name'})` : '';
    const who = `access denied: '${printable(identity)}'${shown}`;
    const problem = typeof peer === 'object' ? spiffeProblem(peer) : undefined;
    if (problem !== undefined && this.#hasSpiffeRules())
      return `${who} matches no spiffe: rule, because ${problem}`;
    if (!this.knows(peer)) {
      const hasStar = this.identities.some((name) => name.includes('*'));
      return `${who} is not in the access file${hasStar ? ", where a pattern needs 'match' before it" : ''}`;
    }
    if (pool === undefined) return `${who} lacks the role '${role}'`;
    return `${who} may not ${role} pool '${poolHandleText(pool).slice(0, 100)}'`;
  }

  /** The pools that an identity may serve, as the file writes them. */
  servedBy(identity: string): readonly string[] {
    return this.#grantsOf(identity).flatMap(({ serve }) => serve?.patterns ?? []);
  }

  #hasSpiffeRules(): boolean {
    return [...this.identities, ...this.identityPatterns].some((name) => /^spiffe:/i.test(name));
  }

  /** Rules only allow, so an identity gets all that fit it, in any order. */
  #grantsOf(peer: Principal): readonly Grants[] {
    const proved = typeof peer === 'object' ? peer : { identity: peer };
    if (proved.identity === undefined) return [];
    const { identity, names } = usableNames(proved);
    const own = identity === undefined ? undefined : this.#grants.get(identity);
    const found = own === undefined ? [] : [own];
    for (const { expression, grants } of this.#matched.values())
      if (identity !== undefined && expression.test(identity)) found.push(grants);
    for (const { expression, grants } of this.#named.values())
      if (names.some((name) => expression.test(name))) found.push(grants);
    return found;
  }

  /** @returns what was expected instead */
  #add(words: readonly string[]): string | undefined {
    // No role has a *, so an identity may still be called 'match'. One that is called 'uri' or 'dns' keeps its rules too.
    const [kind = '', second = ''] = words;
    const isNamed = /^(uri|dns)$/.test(kind) && words.length > 2 && !/^(serve|advertise|use)$/.test(second);
    const isPattern = isNamed || (kind === 'match' && second.includes('*'));
    const [identity, roleText = '', ...patterns] = isPattern ? words.slice(1) : words;
    if (identity === undefined) return undefined;
    if (identity === 'version' && /^\d+$/.test(roleText)) return roleText === '1' ? undefined : 'version 1';
    if (words.some((word) => /["“”]|^['‘]/.test(word))) return 'plain double quotes, in pairs';
    if (words.some((word) => /[\p{Cc}\u200b]/u.test(word))) return 'no invisible characters';
    const role = roles.find((known) => known === roleText);
    const needsPools = role !== 'registrar' && role !== 'operate';
    if (role === undefined && identity === 'match') return "a pattern with * after 'match'";
    if (role === undefined || needsPools === (patterns.length === 0) || identity.endsWith(':')) return form;
    if (identity === '*') return 'the name of one identity, not *';
    if (patterns.some((pattern) => pattern.slice(0, -1).includes('*')))
      return "* only at the end of a pool's name";
    const expression = isPattern ? identityPattern(identity, kind) : undefined;
    if (typeof expression === 'string') return expression;
    const rules = isNamed ? this.#named : this.#matched;
    const grants = (isPattern ? rules.get(identity)?.grants : this.#grants.get(identity)) ?? {};
    if (expression === undefined) this.#grants.set(identity, grants);
    else rules.set(identity, { expression, grants });
    const pools = (grants[role] ??= { patterns: [], names: new Set<string>(), prefixes: [] });
    pools.patterns.push(...patterns);
    for (const pattern of patterns) {
      if (pattern.endsWith('*')) pools.prefixes.push(poolHandle(pattern.slice(0, -1)));
      else pools.names.add(poolHandle(pattern));
    }
    return undefined;
  }
}

/** Spaces and commas separate words, except inside double quotes. # begins a comment. */
function wordsOf(line: string): string[] {
  return [...line.matchAll(/"([^"]+)"|#.*|([^\s,#]+)/g)].flatMap(
    ([, quoted, plain]) => quoted ?? plain ?? [],
  );
}

function contains({ names, prefixes }: Pools, pool: string): boolean {
  return names.has(pool) || prefixes.some((prefix) => pool.startsWith(prefix));
}
