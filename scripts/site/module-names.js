// A plugin for TypeDoc, which names modules by their source paths. This gives them the names that users import.
import { Converter } from 'typedoc';

/** @param {import('typedoc').Application} app */
export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const entry of project.children ?? []) entry.name = publishedName(entry.name);
  });
}

/** @param {string} path such as `gateway/src/agent`, or `simulator/src` for an index file */
function publishedName(path) {
  const [folder, , ...subpath] = path.split('/');
  const name = subpath.join('/') || folder;
  if (name === 'sctp') return '@rserpool/sctp';
  return name === 'rserpool' ? name : `rserpool/${name}`;
}
