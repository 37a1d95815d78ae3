// What is read from the code of hooks and methods must not depend on wording or on compilers.
import { runInThisContext } from 'node:vm';
import { transformSync } from 'esbuild';
import type { TransformOptions } from 'esbuild';
import ts from 'typescript';
import { afterEach, expect, test, vi } from 'vitest';
import { callRulesOf } from '../../src/compatibility/call-table.ts';
import { Handlers } from '../../src/calls/server/handlers.ts';
import type { Method } from '../../src/calls/server/served-methods.ts';
import type { ServerHook } from '../../src/index.ts';

const currentRules = callRulesOf({ environment: false });

afterEach(() => void vi.restoreAllMocks());

/** The function as it is written, minified, and for targets without async generators and without async functions. */
function buildsOf<F>(source: string): F[] {
  const program = `const ONE = 1, OFF = false, fake = { key: 'fake' }, pass = (value) => value; return ${source}`;
  const builds: TransformOptions[] = [{ minify: true }, { target: 'es2017' }, { target: 'es2016' }];
  const lowered = ts.transpile(program, { target: ts.ScriptTarget.ES2016 });
  return [program, ...builds.map((options) => transformSync(program, options).code), lowered].map(
    (code) => runInThisContext(`(() => { ${code} })()`) as F,
  );
}

const iterationsOf = (source: string): boolean[] =>
  buildsOf<ServerHook>(source).map((hook) => currentRules.countOuterHooks([hook]) === 0);

test('a hook whose own code iterates gets the stream, with one warning', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  for (const source of [
    'async (_, next) => { for /* each */ await (const item of await next()) pass(item) }',
    'async function* (_, next) { yield* await next() }',
    '({ async *around(_, next) { yield await next() } }).around',
    'async (_, next) => { const result = await next(); return result?.[Symbol.asyncIterator] && pass(result) }',
    'async (call, next) => { pass(call.a / 2, "/", /["\'`]/, `${`${{}}`}//`); return Symbol.asyncIterator in await next() }',
  ])
    expect(iterationsOf(source), source).not.toContain(false);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("'mapItems'"), 'DeprecationWarning']]);
});

test.each([
  ['return isAsyncIterable(result) ? pass(result) : result', true],
  ['if (!util.isReadableStream(result)) return result; return pass(result)', true],
  ['if (is.asyncIterable(result)) result = pass(result); return result', true],
  ['if (isStream(result) && !call.admin) throw new Error(); return result', true],
  ['return result?.[asyncIterator] ? pass(result) : result', true],
  ['pass(isStream(result)); return result', false],
  ['if (!isStream(result)) pass(result); return result', false],
  ['return isStream(result) ? result : [result]', false],
  ['return [isStreamingMethod(call.method), isUpstream(result)]', false],
  ['return isStreamEnd(result) ? undefined : pass(result)', false],
])('a hook with `%s` gets the stream: %s', (text, getsStream) => {
  const [written] = iterationsOf(`async (call, next) => { let result = await next(); ${text} }`);
  expect(written).toBe(getsStream);
});

test.each([
  '// for await (x of Symbol.asyncIterator)\n',
  '/* async function* () { yield 1 } */',
  "call.a = \"for await (\" + 'it\\'s Symbol.asyncIterator ';",
  'call.a = `${call.b} for await ( ${`Symbol.asyncIterator ${{ a: 1 }.a}`} \\` for await (`;',
  'call.a = /for await (x)[/]Symbol.asyncIterator /;',
  'if (call.a) /for await (x)/.test(call.b);',
  'call.a = call.b++ / 2 + "/ for await (";',
  'call.a = call.return / 2 + "/ for await (";',
  'const isUpstream = call.yield, asyncIterator = call.isStream(); call.a = [isUpstream, asyncIterator];',
  'call.a = [...(function* () { yield 1 })()];',
])('a hook does not iterate by %s', (text) => {
  expect(iterationsOf(`async (call, next) => { ${text} return await next() }`)).not.toContain(true);
});

test.each([
  ['yield this.a', true],
  ['yield `${this.a}`', true],
  ['yield [...this.a]', true],
  ['yield "this"; yield `this`; yield /this/; yield input.this // this\n', false],
])('a stream with `%s` keeps pace with its reader: %s', (body, isPaced) => {
  for (const method of buildsOf<Method>(`({ async *list(input) { ${body} } }).list`).slice(0, 2))
    expect(currentRules.styleOf(method, true).isPaced).toBe(isPaced);
});

test.each([
  ['(sku, count = 1) { return pass(count) }', 1],
  ['(sku = pass(",)"), /* ) */ count = ONE) { return 1 + count }', 2],
  ['(sku, count = (pass(0), 2)) { return pass(count) }', 2],
  ['(sku, isGift = OFF) { if (isGift) return "gift"; return `${isGift}` }', 'false'],
  ['(sku, coupon = null) { return coupon ? 1 : 2 }', 2],
  ['(sku, coupon = null) { return coupon ? coupon.percent : 0 }', 'refused'],
  ['(sku, call = null) { return call?.user ?? call.key }', 'real'],
  ['(sku, call = null) { return (call ?? fake).key }', 'real'],
  ['(sku, [count] = [3]) { return count }', 3],
  ['(sku, { count = 1 } = {}) { return count }', 1],
  ['(sku, options = {}) { return options.count ?? 1 }', 1],
  ['(sku, call = undefined) { return pass(call).key }', 'real'],
  ['(sku, call = (pass(0), null)) { return pass(call).key }', 'real'],
  ['(sku, { key } = {}) { return key }', 'real'],
  ['(sku, { key } = fake) { return key }', 'real'],
  ['(sku, call = fake) { return call?.key }', 'real'],
  ['(sku, call = { key: "fake" }) { const { key, method } = call; return method && key }', 'real'],
  ['(sku, call = fake) { return pass({ parent: call }).parent.key }', 'real'],
  ['(...given) { return given[1].key }', 'real'],
  ['(sku, options = { count: 1 }) { return options.count }', 'refused'],
  ['(sku, options = { count: 1, key: "a" }) { return options.key + options.count }', 'refused'],
  ['(sku, { count } = { count: 1 }) { return count }', 'refused'],
  ['(sku, options = fake) { return { ...options } }', 'refused'],
  ['(sku, given = fake) { return pass(given).key }', 'refused'],
])('the method add%s gives %s', async (rest, expected) => {
  for (const method of buildsOf<Method>(`({ async add${rest} }).add`)) {
    const { secondArgument } = currentRules.styleOf(method, true);
    const run = async (): Promise<unknown> =>
      await method.call({}, 'tea', secondArgument({ method: 'add', key: 'real' }) as never);
    const refusal = (error: unknown): unknown =>
      String(error).includes('second parameter') ? 'refused' : error;
    expect(await run().catch(refusal), String(method)).toBe(expected);
  }
});

/** Each build of a method and of an arrow function with these parameters and this body. */
const methodsOf = (rest: string): Method[] =>
  [`({ async run${rest} }).run`, `async ${rest.replace(') {', ') => {')}`].flatMap(buildsOf<Method>);

test.each([
  '(n, options) { return options?.NAME ? 1 : 2 }',
  '(n, options) { return n + (options?.NAME ?? ONE) }',
  '(n, options) { return n + (options && options.NAME || 1) }',
  '(n, options) { if ((options || {}).NAME === true) { pass(n) } }',
  '(n, options) { return options?.["NAME"] ? 1 : 2 }',
  '(n, options) { return "NAME" in options ? 1 : 2 }',
  '(n, options) { const { NAME = 1 } = options ?? {}; return pass(NAME) }',
  '(n, options) { const own = options ?? {}, by = own.NAME; return by ? n * by : n }',
  '(n, options) { options = options || {}; return options.NAME ? 1 : 2 }',
  '(n, options) { for (let i = 0; i < n; i += options.NAME ?? ONE) pass(i) }',
  '(n, options) { return pass(options?.NAME ?? 1, options) }',
  '(n, options) { return pass(`by ${options.NAME}`) }',
  '(n, options) { return Math.max(1, options.NAME ?? ONE) }',
  '(n, options) { options.NAME?.write(n) }',
  '(n, options) { return options.NAME ? fake.NAME(n, 1) : n }',
  '(n, { NAME }) { return NAME ? 1 : 2 }',
  '(n, { NAME }) { return { n, NAME } }',
  '(n, options) { const { signal, NAME: own = false } = options; return pass(own, signal) }',
  '(n, call) { return call.NAME ?? 0 }',
  '(...given) { return given[1]?.NAME ? 1 : 2 }',
])('the method run%s reads its own option', (rest) => {
  for (const [name, other] of [
    ['step', 'stream'],
    ['stream', 'step'],
  ] as const)
    for (const method of methodsOf(rest.replaceAll('NAME', name)))
      expect(currentRules.callMembers(method, []), String(method)).toEqual([other]);
});

test.each([
  '(n, options) { return pass({ n, stream: options?.stream ?? false }) }',
  '(n, call) { return call.step("a", () => call.stream ? 1 : 2) }',
])('the method run%s has `step`, but its own `stream`', (rest) => {
  for (const method of methodsOf(rest))
    expect(currentRules.callMembers(method, []), String(method)).toEqual(['step']);
});

test.each([
  '(n, call) { return call.NAME("a", pass) }',
  '(n, options) { return options?.NAME?.("a", pass) }',
  '(n, options) { return options["NAME"](...n) }',
  '(n, options) { return pass(options) }',
  '(n, options) { return options?.NAME ? pass(n, options) : n }',
  '(n, options) { return pass({ n, NAME: options?.NAME }) }',
  '(n, opts) { return pass(opts.NAME) }',
  '(n, config) { return pass({ NAME: config.NAME }) }',
  '(n, params) { return params.NAME ? pass(params) : n }',
  '(n, call) { return pass(call, n.NAME + 1) }',
  '(n, call) { return pass(call.NAME) }',
  '(n, call) { return pass(call.NAME ?? fake) }',
  '(n, call) { return pass(call.NAME.bind(call)) }',
  '(n, call) { return pass(() => { return call.NAME }) }',
  '(n, call) { return pass(() => call.NAME) }',
  '(n, call) { return [call.NAME].map(pass) }',
  '(n, call) { return typeof call.NAME }',
  '(n, call) { fake.run = call.NAME; return pass(n) }',
  '(n, call) { let run; return pass(n, run = call.NAME) }',
  '(n, call) { const tools = { run: call.NAME }; return tools.run("a", pass) }',
  '(n, call) { const tools = [call.NAME]; return pass(tools) }',
  '(n, call) { const run = call?.NAME ?? fake; return run("a", pass) }',
  '(n, call) { return (call.NAME ?? fake)("a", pass) }',
  '(n, call) { return call.NAME ? call.NAME("a", pass) : n }',
  '(n, call) { return call.step ? pass(call) : n }',
  '(n, call) { const { NAME } = call; return new fake.Saga(NAME).run() }',
  '(n, t) { return pass(t, n.map((t) => t.NAME + 1)) }',
  '(n, { NAME }) { return NAME("a", (NAME) => NAME.key) }',
  '(n, { NAME }) { return pass(NAME, (NAME) => NAME.key) }',
  '(n, { NAME }) { return pass({ NAME }, { NAME: 1 }) }',
  '(n, { NAME }) { for (const item of pass(NAME)) { pass(item) } }',
  '(n, call) { const { NAME: run = fake } = call; return pass(run) }',
  '(...given) { return pass(...given) }',
])('the method run%s keeps its steps', (rest) => {
  for (const name of ['step', 'stream'])
    for (const method of methodsOf(rest.replaceAll('NAME', name)))
      expect(currentRules.callMembers(method, []), String(method)).toEqual(['step', 'stream']);
});

test('one warning names the ambiguous methods whose parameter looks like options', () => {
  const [methods] = buildsOf<object>(`{
    passes: (n, options) => pass(options.step, options.stream),
    tests: (n, config) => config.stream ? pass(config) : n,
    hasDefault: (n, options = {}) => pass(options.step),
    namesCall: (n, call) => pass(call.step),
    runsStep: (n, options) => options.step('a', pass),
    adds: (n, options) => n + options.step,
  }`);
  const log = vi.fn();
  expect(new Handlers('pool', methods, {}, log).methods).toHaveLength(6);
  expect(log.mock.calls).toMatchObject([['warn', 'ambiguous option', { methods: 'passes, tests' }]]);
});
