// Makes dist/live.html, one file without any request: for static hosts, for `file://`, and for the command. And dist/world.html, which is for
// developers: with the sources, so that the browser's debugger can stop in the engines.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const file = (path) => fileURLToPath(new URL(path, import.meta.url));

// The owner fills in the repository: see CONTRIBUTING.md.
const { repository } = JSON.parse(readFileSync(file('../../package.json'), 'utf8'));
const repositoryPage = repository?.url?.replace(/^git\+|\.git$/g, '') ?? '';

// The pool of the live page sends packets, and has a service of its own. What other worlds need is left out, because it would be a twentieth of the page.
const leaveOut = {
  name: 'leave-out',
  setup: ({ onLoad }) =>
    onLoad(
      {
        filter:
          /(virtual-channel|virtual-protocol|virtual-transport|scripted-process|counting-service|numbered-requests)\.ts$/,
      },
      ({ path }) => {
        const names = readFileSync(path, 'utf8').matchAll(/^export (?:class|const|function) (\w+)/gm);
        return { contents: `export const ${Array.from(names, ([, name]) => `${name} = undefined`).join()}` };
      },
    ),
};

for (const { entry, title, output, options } of [
  {
    entry: 'src/page/main.tsx',
    title: 'RSerPool live',
    output: 'dist/live.html',
    options: { minify: true, plugins: [leaveOut] },
  },
  {
    entry: 'src/world/main.tsx',
    title: 'RSerPool world',
    output: 'dist/world.html',
    options: { sourcemap: 'inline' },
  },
]) {
  const { outputFiles } = await build({
    entryPoints: [file(entry), file('src/page/page.css')],
    outdir: file('dist'),
    write: false,
    bundle: true,
    format: 'iife',
    target: 'es2022',
    conditions: ['@rserpool/source'],
    define: { REPOSITORY_PAGE: JSON.stringify(repositoryPage) },
    jsx: 'automatic',
    jsxImportSource: 'preact',
    ...options,
  });
  const text = (extension) => outputFiles.find(({ path }) => path.endsWith(extension)).text;
  const page = readFileSync(file('src/page/page.html'), 'utf8')
    .replace('<title>RSerPool live', `<title>${title}`)
    .replace('/* styles */', () => text('.css').trim())
    .replace('/* script */', () => text('.js').replaceAll('</script', '<\\/script').trim());
  writeFileSync(file(output), page);
}
