// Where a call of `serve` or `connect` comes from. Development servers tell a library nothing of their reloads, so the stack must.
import nodeModule from 'node:module';

export interface Origin {
  /** The file that makes the call. */
  readonly file: string;
  /** Differs if that file was loaded again under another query, or with another text. */
  readonly version: string;
  readonly isInDevServer: boolean;
  /** In a development server: the module whose top-level code is running. */
  readonly module: string | undefined;
}

type Callee = ((...parameters: never[]) => unknown) | (new (...parameters: never[]) => unknown);

/** The functions in which Vite, Turbopack and webpack evaluate a module. */
const loaders = /^(?:runInlinedModule|instantiateModule|asyncModule|__webpack_require__(?:\.a)?)$/;
const maxFrames = 30;

/** @param callee a function that is running */
export function originOf(callee: Callee): Origin {
  const frames = framesBelow(callee);
  const isNext = Boolean(process.env['__NEXT_DEV_SERVER']);
  const fileOf = isNext ? originalFileOf : scriptOf;
  const [caller] = frames;
  const loader = frames.findIndex((frame) => loaders.test(frame.getFunctionName() ?? ''));
  const inModule = frames.slice(0, Math.max(0, loader)).findLast((frame) => fileOf(frame) !== '');
  const isTopLevel = inModule !== undefined && !inModule.isAsync() && (isNext || isOfVite(inModule));
  return {
    file: caller === undefined ? '' : fileOf(caller).replace(/\?.*/, ''),
    version: caller === undefined ? '' : `${scriptOf(caller)} ${caller.getScriptHash()}`,
    isInDevServer: isNext || frames.some(isOfVite),
    module: isTopLevel ? fileOf(inModule) : undefined,
  };
}

/** Vite makes a named function of a module's text. Node, Vitest and Jest do not. */
function isOfVite(frame: NodeJS.CallSite): boolean {
  return frame.isEval() && scriptOf(frame) !== '';
}

function scriptOf(frame: NodeJS.CallSite): string {
  return frame.getScriptNameOrSourceURL() ?? '';
}

/** Next.js runs a module from a chunk at first, and from another script after an edit. */
function originalFileOf(frame: NodeJS.CallSite): string {
  const [line, column] = [frame.getLineNumber() ?? 1, frame.getColumnNumber() ?? 1];
  try {
    const entry = nodeModule.findSourceMap(scriptOf(frame))?.findEntry(line - 1, column - 1) ?? {};
    return 'originalSource' in entry ? String(entry.originalSource) : '';
  } catch {
    return ''; // a source map that Node cannot read
  }
}

/** None if the runtime lacks V8's interface, or if `Error` is frozen. */
function framesBelow(callee: Callee): NodeJS.CallSite[] {
  const before = {
    prepareStackTrace: Reflect.get(Error, 'prepareStackTrace'),
    stackTraceLimit: Error.stackTraceLimit,
  };
  const set = (values: object): void => {
    for (const [name, value] of Object.entries(values)) Reflect.set(Error, name, value);
  };
  const holder: { stack?: unknown } = {};
  set({ prepareStackTrace: (_: Error, frames: unknown) => frames, stackTraceLimit: maxFrames });
  Error.captureStackTrace(holder, callee);
  const { stack } = holder;
  set(before);
  // Code that continues after an `await` may have frames of Node's event loop below it.
  const isOfProgram = (frame: NodeJS.CallSite): boolean =>
    'getScriptHash' in frame && !scriptOf(frame).startsWith('node:');
  return Array.isArray(stack) ? (stack as NodeJS.CallSite[]).filter(isOfProgram) : [];
}
