// With --import, this makes the package koffi look as if it were not installed. Node loads the file again in the thread of its hooks.
import { register } from 'node:module';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) register(import.meta.url);

export function resolve(specifier, context, nextResolve) {
  if (specifier !== 'koffi') return nextResolve(specifier, context);
  throw Object.assign(new Error("Cannot find package 'koffi'"), { code: 'ERR_MODULE_NOT_FOUND' });
}
