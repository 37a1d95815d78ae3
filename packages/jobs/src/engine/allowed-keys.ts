/** Options of `authorized_keys` (sshd(8)) about terminals, forwarding and `~/.ssh/rc`. Jobs get none of these, so they always hold. */
const alwaysKept =
  /^(restrict|no-touch-required|(no-)?(pty|user-rc|(agent|port|x11)-forwarding)|permit(open|listen)=.*)$/i;
/** Options of `allowed_signers`, which ssh-keygen(1) enforces. */
const signerOption = /^(cert-authority|(namespaces|valid-after|valid-before)=.*)$/i;
const keyType = /^(ssh|ecdsa|sk)-/;

/**
 * Turns lines of `authorized_keys`, `allowed_signers` or .pub files into the form that `ssh-keygen -Y` reads. A line with an option that
 * nothing here enforces is left out: its key was meant to do less than run any program.
 */
export function allowedSigners(lines: readonly string[]): {
  readonly signers: string;
  readonly skipped: readonly string[];
} {
  let signers = '';
  const skipped: string[] = [];
  for (const [index, line] of lines.entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const read = readLine(line);
    if (typeof read === 'string') skipped.push(`line ${index + 1}: ${read}`);
    else signers += `${read.filter((field) => field !== '').join(' ')}\n`;
  }
  return { signers, skipped };
}

/** @returns name, options, type and key; or what is wrong */
function readLine(line: string): readonly string[] | string {
  const fields: readonly string[] = line.match(/(?:"(?:\\.|[^"\\])*"?|[^\s"])+/g) ?? [];
  const at = fields.findIndex(
    (field, index) => keyType.test(field) && fields[index + 1]?.startsWith('AAAA') === true,
  );
  const [type = '', key = '', comment = ''] = fields.slice(at);
  const [first = '', second = ''] = fields.slice(0, at);
  const hasName = first !== '' && !optionsIn(first).some(isOption);
  if (at < 0 || at > (hasName ? 2 : 1))
    return 'expected a public key as in authorized_keys or allowed_signers';
  const kept: string[] = [];
  for (const option of optionsIn(hasName ? second : first)) {
    if (hasName && signerOption.test(option)) kept.push(option);
    else if (/^expiry-time=/i.test(option)) kept.push(option.replace(/^[^=]*/, 'valid-before'));
    else if (!alwaysKept.test(option)) return `cannot enforce the option ${option.replace(/=.*/, '')}`;
  }
  const name = /^[\w.@+-]+$/.test(comment) ? comment : 'key';
  return [hasName ? first : name, kept.join(','), type, key];
}

const optionsIn = (field: string): readonly string[] => field.match(/(?:"(?:\\.|[^"\\])*"?|[^,"])+/g) ?? [];

const isOption = (word: string): boolean =>
  alwaysKept.test(word) || /=|^(cert-authority|[\w-]+-required|no-[\w-]+)$/i.test(word);
