// A plugin for TypeDoc, which checks only of the project's own package that the types in public signatures are exported. The package pool is
// published as a part of `rserpool`, so this counts its types as that package's.
import { Converter, ReferenceType } from 'typedoc';

/** @param {import('typedoc').Application} app */
export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => {
    const objects = new Set([project]);
    for (const object of objects) {
      if (object instanceof ReferenceType && object.package === '@rserpool/pool') object.package = 'rserpool';
      for (const member of Object.values(object))
        if (typeof member === 'object' && member !== null) objects.add(member);
    }
  });
}
