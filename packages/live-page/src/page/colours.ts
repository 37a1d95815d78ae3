/** Of the elements, by name; each is also named, for people who see colours differently. */
const elementColours = [
  '#3d7f1c',
  '#8a5a3c',
  '#c2255c',
  '#0b7f95',
  '#5f6b7a',
  '#a83f8c',
  '#5b62d6',
  '#b07a00',
  '#1773c4',
  '#0a8060',
  '#c4441a',
  '#8440c9',
] as const;

/** Names that count, as A, B, C or element-1, element-2, get one colour after the other. */
export function colourOf(name: string): string {
  let sum = 0;
  for (let index = 0; index < name.length; index++) sum += name.charCodeAt(index);
  return elementColours[sum % elementColours.length] ?? elementColours[0];
}

export function channelsOf(colour: string): readonly [red: number, green: number, blue: number] {
  const value = Number.parseInt(colour.slice(1), 16);
  return [value >> 16, (value >> 8) & 0xff, value & 0xff];
}
