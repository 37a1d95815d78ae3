import type { YAMLError } from 'yaml';
import { wrongOption } from './option-file.ts';

/**
 * Parses a configuration file. One parser reads both formats, because JSON is a subset of YAML. The parser's messages quote the file, which
 * may contain secrets, so only their codes and positions are reported.
 * @throws CommandError usage
 */
export async function parseConfig(path: string, content: string): Promise<unknown> {
  // Imported only if there is a file, to keep the start fast. Bundled, it has nothing but a default export.
  const { default: yaml } = await import('yaml');
  const document = yaml.parseDocument(content, { logLevel: 'error' });
  for (const warning of document.warnings)
    process.emitWarning(`${path}: ${summaryOf(warning)}`, 'YAMLWarning');
  const [error] = document.errors;
  if (error !== undefined) throw wrongOption(path, `expected YAML or JSON: ${summaryOf(error)}`);
  try {
    return document.toJS();
  } catch {
    throw wrongOption(
      path,
      'expected YAML or JSON: an alias cannot be resolved. Quote values that begin with *',
    );
  }
}

function summaryOf({ code, linePos }: YAMLError): string {
  const problem = code.toLowerCase().replaceAll('_', ' ');
  return linePos === undefined ? problem : `${problem} at line ${linePos[0].line}, column ${linePos[0].col}`;
}
