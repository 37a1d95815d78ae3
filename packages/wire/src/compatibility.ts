// Names of the first release. docs/reference/older-releases.md lists them.
import { asapMessages } from './asap/asap-message.ts';
import { enrpMessages } from './enrp/enrp-message.ts';

function codesOf<Name extends string>(
  table: Readonly<Record<Name, { readonly code: number }>>,
): Readonly<Record<Name, number>> {
  const codes = Object.entries<{ readonly code: number }>(table).map(([name, { code }]) => [name, code]);
  return Object.fromEntries(codes) as Record<Name, number>; // it has the keys of the table
}

/** @deprecated A decoded message has its name as `type`. */
export const AsapMessageType = codesOf(asapMessages);
/** @deprecated A decoded message has its name as `type`. */
export const EnrpMessageType = codesOf(enrpMessages);
