/** Whether a storage is the browser's own of this kind. */
export function isBuiltIn(storage: object, kind: 'localStorage' | 'sessionStorage'): boolean {
  try {
    return storage === Reflect.get(globalThis, kind);
  } catch {
    return false; // the browser blocks its storages, so this is the application's own
  }
}
