// What package.json says about the project's origin. The owner fills it in: see CONTRIBUTING.md.
import { readFileSync } from 'node:fs';

export const { author, repository } = JSON.parse(
  readFileSync(new URL('../package.json', import.meta.url), 'utf8'),
) as { readonly author?: unknown; readonly repository?: { readonly url?: string } };

/** The repository's web page. */
export const repositoryUrl = repository?.url?.replace(/^git\+|\.git$/g, '');
