import { transportNames } from '@rserpool/pool';
import * as z from 'zod';

/** Carries the order to a process of the demo: other users can read a command line, and a file would stay behind. */
export const orderVariable = 'DEMO_ORDER';

const key = z.string().regex(/^[\da-f]{64}$/);

/** What all processes of a demo must agree on. */
export const poolSchema = z.strictObject({
  transport: z.enum(transportNames),
  /** For TLS and for state cookies, in hexadecimal. */
  keys: z.strictObject({ tls: key, cookies: key }).optional(),
});
export type DemoPool = z.infer<typeof poolSchema>;

/** Whether anybody who reaches the pool's processes can use them. TLS does not cover SCTP. */
export function isOpenPool({ transport, keys }: DemoPool): boolean {
  return keys === undefined || transport.startsWith('sctp');
}

/** What a process of the demo is to be. Addresses are host:port. Each machine decides on `insecure` for itself. */
export type DemoOrder = DemoPool & { readonly insecure: boolean } & (
    | {
        readonly kind: 'registrar';
        readonly id: number;
        readonly asap: string;
        readonly enrp: string;
        readonly peers: readonly string[];
      }
    | {
        readonly kind: 'element';
        readonly id: number;
        readonly listen: string;
        readonly registrars: readonly string[];
      }
    | {
        readonly kind: 'user';
        readonly name: string;
        readonly registrars: readonly string[];
        readonly pingIntervalMs: number;
        readonly firstPicture: number;
      }
  );
