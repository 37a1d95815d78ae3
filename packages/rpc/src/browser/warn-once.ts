const maxWarnings = 100;
/** The warnings that were given. Tests clear it. */
export const warnings = new Set<string>();

export function warnOnce(text: string): void {
  if (warnings.has(text) || warnings.size >= maxWarnings) return;
  warnings.add(text);
  console.warn(`rserpool: ${text}`);
}
