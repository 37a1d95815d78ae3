// Reads the shipped alert rules, and the remedies to which they link.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Rule {
  readonly name: string;
  /** Whether it counts events of the last five or ten minutes, and so outlasts its fault. */
  readonly lingers: boolean;
  /** The section at its `runbook_url`. Missing if that link is missing or broken. */
  readonly remedy: string | undefined;
}

export function shippedRules(root: string): Rule[] {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const page = 'docs/operations/troubleshooting.md';
  const sections = new Map(
    read(page)
      .split(/^#+ /m)
      .map((section) => [`${page}#${anchorOf(section.slice(0, section.indexOf('\n')))}`, section]),
  );
  const rules = read('deploy/prometheus-alerts.yaml').matchAll(/- alert: (\w+)\n((?: {8}.*\n)+)/g);
  return Array.from(rules, ([, name = '', body = '']) => ({
    name,
    lingers: /increase\(.*\[(5|10)m\]/.test(body),
    remedy: sections.get(/runbook_url: (\S+)/.exec(body)?.[1] ?? ''),
  }));
}

/** As GitHub makes it. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');
}
