// Each kind of client has a pool and a registrar of its own, so that its lookups can be counted.
import { silent } from 'rserpool';

export const kinds = ['sessions', 'commits', 'calls', 'gateway', 'sara', 'run'] as const;
export type Kind = (typeof kinds)[number];

/** The kinds that take part, in a program of the table. */
export const chosenKinds = kinds.filter((kind) => process.env['CLIENTS']?.split(',').includes(kind));

export const registrarMachine = 10;

export function registrarOf(kind: Kind): string {
  return `10.9.0.${registrarMachine}:${4000 + kinds.indexOf(kind)}`;
}

export function networkOf(kind: Kind): { registrars: string[]; log: typeof silent } {
  return { registrars: [registrarOf(kind)], log: silent };
}
