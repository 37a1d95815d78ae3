import { createRequire } from 'node:module';

/** The version of the package that contains the command. */
export const { version } = createRequire(import.meta.url)('#package.json') as { readonly version: string };
