import { Registrars, withoutAsapPort } from '@rserpool/operations';
import type { ClientOptions } from '@rserpool/pool';
import { parseAddress, readVariable, severalValues } from '@rserpool/pool/internal';
import { CommandError, ExitCode } from '../exit-code.ts';

/** The default of the operand of commands that talk to registrars over ENRP, for their help. */
export const defaultRegistrarText =
  'default: the hosts of RSERPOOL_REGISTRAR, or 127.0.0.1; port 9901, with TLS 9902';

/**
 * The ENRP addresses of the registrars in RSERPOOL_REGISTRAR; undefined if it is not set. Entries with a port of their own are left out,
 * because the default ENRP port of their host may belong to a registrar of other pools.
 */
export function registrarsOfVariable(): string[] | undefined {
  const text = readVariable('registrar');
  if (text === undefined) return undefined;
  const addresses = severalValues(text)
    .map(withoutAsapPort)
    .filter((address) => parseAddress(address, 'RSERPOOL_REGISTRAR').port === undefined);
  if (addresses.length > 0) return addresses;
  const advice = "pass the address of a registrar's --enrp as an argument, such as HOST:9901";
  throw new CommandError(
    ExitCode.usage,
    `RSERPOOL_REGISTRAR has no default port, so the port for operators is unknown; ${advice}`,
  );
}

/** The registrar of a command's operand, or its default. @param timeoutMs of each answer */
export function openRegistrars(
  address: string | undefined,
  options: ClientOptions,
  timeoutMs: number,
): Promise<Registrars> {
  const registrars = address === undefined ? registrarsOfVariable() : undefined;
  if (registrars === undefined) return Registrars.at(address ?? '127.0.0.1', options, timeoutMs);
  return Registrars.of({ ...options, registrars }, timeoutMs);
}
