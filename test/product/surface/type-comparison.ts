import ts from 'typescript';
import { isForeign, isOffered } from './declarations.ts';

/** Where and how a type has changed, such as `(options).port: number became string`; undefined if no program notices. */
type Break = string | undefined;

/** An input is made by the user's program, and may become wider. An output is made by the library, and may only gain. */
type Direction = 'input' | 'output';

const choiceKinds = [(type: ts.Type) => type.isLiteral(), isOurObject];

/**
 * Compares a type of a release with today's. Assignability of the whole types would not do: it holds two builds of a class with private
 * fields for unrelated, lets the arguments of methods become narrower, and overlooks an option that is gone. So this walks down to the
 * types of the language and of Node, and asks the compiler about those.
 */
export class TypeComparison {
  readonly #checker: ts.TypeChecker;
  readonly #withdrawnMembers: ReadonlySet<string>;
  readonly #known = {
    input: new Map<ts.Type, Map<ts.Type, Break>>(),
    output: new Map<ts.Type, Map<ts.Type, Break>>(),
  };

  /** @param withdrawnMembers the names of members that may be gone from any type */
  constructor(checker: ts.TypeChecker, withdrawnMembers: ReadonlySet<string>) {
    this.#checker = checker;
    this.#withdrawnMembers = withdrawnMembers;
  }

  compare(old: ts.Type, now: ts.Type, direction: Direction): Break {
    if (old === now) return undefined;
    const known = this.#known[direction].get(old) ?? new Map<ts.Type, Break>();
    this.#known[direction].set(old, known);
    if (!known.has(now)) {
      known.set(now, undefined); // ends the walk through a type that contains itself
      known.set(now, this.#types(this.#constraintOf(old), this.#constraintOf(now), direction));
    }
    return known.get(now);
  }

  #types(old: ts.Type, now: ts.Type, direction: Direction): Break {
    const [from, to] = direction === 'input' ? [old, now] : [now, old];
    if (to.flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown | ts.TypeFlags.Void)) return undefined;
    if (old.flags & ts.TypeFlags.InstantiableNonPrimitive) return undefined; // it has a shape only with a sample
    if (old.isUnion() || now.isUnion()) return this.#unions(old, now, direction);
    if (isContainer(old) && isContainer(now) && this.#hasMembersOf(from, to))
      return this.#contents(old, now, direction);
    if (!isOurObject(old) || !isOurObject(now))
      return this.#checker.isTypeAssignableTo(from, to) ? undefined : this.#changed(old, now);
    // Only the library makes instances of its classes, wherever they are passed.
    const isInstance = old.isClass() && now.isClass() && old.symbol.name === now.symbol.name;
    return this.#objects(old, now, isInstance ? 'output' : direction);
  }

  /** A list of choices, such as error codes or events, may grow even in an output. It must not shrink. */
  #unions(old: ts.Type, now: ts.Type, direction: Direction): Break {
    const [olds, nows] = [old.isUnion() ? old.types : [old], now.isUnion() ? now.types : [now]];
    const compare = (one: ts.Type, other: ts.Type): Break => this.compare(one, other, direction);
    const unlessOneFits = (breaks: readonly Break[]): Break => {
      if (breaks.includes(undefined)) return undefined;
      const inner = breaks.filter((text) => text?.startsWith(':') === false);
      return inner.length === 1 ? inner[0] : this.#changed(old, now);
    };
    const isListed = (type: ts.Type): boolean =>
      choiceKinds.some((isKind) => isKind(type) && olds.filter(isKind).length > 1);
    const kept = direction === 'input' ? olds : olds.filter(isListed);
    const expected = direction === 'input' ? [] : nows.filter((one) => !isListed(one));
    return (
      first(kept, (one) => unlessOneFits(nows.map((other) => compare(one, other)))) ??
      first(expected, (other) => unlessOneFits(olds.map((one) => compare(one, other))))
    );
  }

  #contents(old: ts.TypeReference, now: ts.TypeReference, direction: Direction): Break {
    const count = Math.min(...[old, now].map(({ target }) => target.typeParameters?.length ?? 0));
    const [olds, nows] = [this.#checker.getTypeArguments(old), this.#checker.getTypeArguments(now)];
    return first(olds.slice(0, count), (one, index) =>
      within(`<${index}>`, this.#kept(one, nows[index], direction)),
    );
  }

  #objects(old: ts.Type, now: ts.Type, direction: Direction): Break {
    const [olds, nows] = [this.#membersOf(old), this.#membersOf(now)];
    for (const name of this.#withdrawnMembers) if (!nows.has(name)) olds.delete(name);
    const [from, to] = direction === 'input' ? [olds, nows] : [nows, olds];
    const typeOf = (member?: ts.Symbol): ts.Type | undefined =>
      member && this.#checker.getTypeOfSymbol(member);
    const indexed = now.getStringIndexType();
    return (
      first([...olds], ([name, member]) =>
        within(`.${name}`, this.#kept(typeOf(member), typeOf(nows.get(name)) ?? indexed, direction)),
      ) ??
      first([...to], ([name, member]) =>
        isRequired(member) && !isRequired(from.get(name))
          ? `.${name}: became ${direction === 'input' ? 'required' : 'optional'}`
          : undefined,
      ) ??
      within('[string]', this.#kept(old.getStringIndexType(), indexed, direction)) ??
      within(' extends', this.#kept(foreignBaseOf(old), foreignBaseOf(now), direction)) ??
      this.#overloads(old.getCallSignatures(), now.getCallSignatures(), direction) ??
      this.#overloads(old.getConstructSignatures(), now.getConstructSignatures(), direction)
    );
  }

  #overloads(olds: readonly ts.Signature[], nows: readonly ts.Signature[], direction: Direction): Break {
    const offered = olds.filter(({ declaration }) => declaration === undefined || isOffered(declaration));
    return first(offered, (old) => {
      const breaks = nows.map((now) => this.#signatures(old, now, direction));
      return breaks.includes(undefined) ? undefined : (breaks[0] ?? '(): is gone');
    });
  }

  /** Arguments travel against the function: those of a callback are outputs. */
  #signatures(old: ts.Signature, now: ts.Signature, direction: Direction): Break {
    const [olds, nows] = [parametersOf(old), parametersOf(now)];
    const required = (parameters: typeof olds): number =>
      parameters.filter((one) => !one.questionToken && !one.dotDotDotToken).length;
    if (direction === 'output' && required(nows) > required(olds)) return '(): needs more arguments';
    return (
      first(old.parameters, ({ name }, index) => {
        const isTaken = index < nows.length || nows.at(-1)?.dotDotDotToken !== undefined;
        const type = isTaken ? now.getTypeParameterAtPosition(index) : undefined;
        const against = direction === 'input' ? 'output' : 'input';
        return within(`(${name})`, this.#kept(old.getTypeParameterAtPosition(index), type, against));
      }) ?? within('()', this.compare(old.getReturnType(), now.getReturnType(), direction))
    );
  }

  #kept(old: ts.Type | undefined, now: ts.Type | undefined, direction: Direction): Break {
    if (old === undefined) return undefined;
    return now === undefined ? ': is gone' : this.compare(old, now, direction);
  }

  /** An array has the members of an iterable, so it can stand for one. */
  #hasMembersOf(type: ts.Type, other: ts.Type): boolean {
    const members = this.#membersOf(type);
    return [...this.#membersOf(other).keys()].every((name) => members.has(name));
  }

  /** The widest type that a type parameter stands for. A condition on one that can only be true is settled by that. */
  #constraintOf(type: ts.Type): ts.Type {
    const checked =
      type.flags & ts.TypeFlags.Conditional ? (type as ts.ConditionalType).checkType : undefined;
    if (checked !== undefined && this.#constraintOf(checked).flags & ts.TypeFlags.BooleanLiteral)
      return this.#checker.getBaseConstraintOfType(type) ?? type;
    return type.isTypeParameter() ? (type.getConstraint() ?? this.#checker.getUnknownType()) : type;
  }

  /** By name. That of a symbol key ends with a number, which differs between the work trees. */
  #membersOf(type: ts.Type): Map<string, ts.Symbol> {
    const members = this.#checker
      .getPropertiesOfType(type)
      .filter(({ name, declarations = [] }) => !/^(#|prototype$)/.test(name) && declarations.every(isOffered))
      .filter((member) => !type.isClass() || isOurs(member)); // the base class answers for the others
    return new Map(members.map((member) => [member.name.replace(/@\d+$/, ''), member]));
  }

  #changed(old: ts.Type, now: ts.Type): Break {
    const text = (type: ts.Type): string =>
      this.#checker.typeToString(type, undefined, ts.TypeFormatFlags.InTypeAlias);
    return `: ${text(old)} became ${text(now)}`;
  }
}

function first<Item>(items: readonly Item[], check: (item: Item, index: number) => Break): Break {
  return items.reduce<Break>((found, item, index) => found ?? check(item, index), undefined);
}

function within(step: string, found: Break): Break {
  return found === undefined ? undefined : step + found;
}

function isRequired(member: ts.Symbol | undefined): boolean {
  return member !== undefined && (member.flags & ts.SymbolFlags.Optional) === 0;
}

/** Such as an array, a promise or an event emitter. */
function isContainer(type: ts.Type): type is ts.TypeReference {
  return isReference(type) && !isOurObject(type) && (type.target.typeParameters?.length ?? 0) > 0;
}

function isReference(type: ts.Type): type is ts.TypeReference {
  const isObject = (type.flags & ts.TypeFlags.Object) !== 0;
  return isObject && ((type as ts.ObjectType).objectFlags & ts.ObjectFlags.Reference) !== 0;
}

/** Any object but the classes and interfaces of others. What `Partial` or `Omit` make of ours is ours. */
function isOurObject(type: ts.Type): boolean {
  if (type.isIntersection()) return true;
  if ((type.flags & ts.TypeFlags.Object) === 0) return false;
  if (!isReference(type) && !type.isClassOrInterface()) return true;
  return isOurs(type.getSymbol());
}

function isOurs(symbol: ts.Symbol | undefined): boolean {
  return symbol?.declarations?.some((one) => !isForeign(one.getSourceFile().fileName)) === true;
}

/** Such as `EventEmitter<Events>`, whose methods are too generic to show the events. An interface has that of the class it extends. */
function foreignBaseOf(type: ts.Type): ts.Type | undefined {
  const bases = (isReference(type) ? type.target : type).getBaseTypes() ?? [];
  const base = type.isClass() ? bases[0] : bases.find((one) => one.isClass());
  return base !== undefined && isOurObject(base) ? foreignBaseOf(base) : base;
}

function parametersOf({ declaration }: ts.Signature): readonly ts.ParameterDeclaration[] {
  return declaration === undefined || ts.isJSDocSignature(declaration) ? [] : declaration.parameters;
}
