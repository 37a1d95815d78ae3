/** Who takes part. Identifiers follow from the place in each list, so that a message can be read by the map. */
export const registrarNames = ['R1', 'R2', 'R3'] as const;
export const elementNames = ['A', 'B', 'C', 'D', 'E', 'F'] as const;
export const userNames = ['Anna', 'Ben'] as const;

const firstRegistrarId = 0xa1;
const firstElementId = 0xe1;

/** The demo has further elements when other machines join. */
export const elementLetters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'.split('');

export type Kind = 'registrar' | 'element' | 'user';

export function kindOf(name: string): Kind {
  if (registrarNames.some((other) => other === name)) return 'registrar';
  return elementLetters.includes(name) ? 'element' : 'user';
}

export function idOf(name: string): number {
  const registrar = registrarNames.findIndex((other) => other === name);
  return registrar >= 0 ? firstRegistrarId + registrar : firstElementId + elementLetters.indexOf(name);
}

export function nameOfElement(id: number | undefined): string | undefined {
  return id === undefined ? undefined : elementLetters[id - firstElementId];
}

/** The name of a registrar or an element. */
export function nameOf(id: number): string {
  return registrarNames[id - firstRegistrarId] ?? nameOfElement(id) ?? `0x${id.toString(16)}`;
}
