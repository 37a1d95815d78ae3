// A plugin for TypeDoc, which checks only of the project's own package that the types in public signatures are exported. The packages pool and
// rpc are published as parts of `rserpool`, so this counts their types as that package's.
import { Converter, ReferenceType } from 'typedoc';

const parts = new Set(['@rserpool/pool', '@rserpool/rpc']);

/** @param {import('typedoc').Application} app */
export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => {
    const objects = new Set([project]);
    for (const object of objects) {
      if (object instanceof ReferenceType && parts.has(object.package)) object.package = 'rserpool';
      for (const member of Object.values(object))
        if (typeof member === 'object' && member !== null) objects.add(member);
    }
  });
}
