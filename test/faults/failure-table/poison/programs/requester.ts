/** One client. Each request resolves with its answer or status, or rejects. */
export interface Requester {
  askHarmless(): Promise<string>;
  askPoison(): Promise<string>;
}

/** The option of the row, for a client that has it. */
export const limit =
  process.env['MAX_DELIVERY_ATTEMPTS'] === undefined
    ? {}
    : { maxDeliveryAttempts: Number(process.env['MAX_DELIVERY_ATTEMPTS']) };

/** Writes a line of JSON to standard error, like the commands. */
export function log(level: string, event: string, fields?: object): void {
  if (level !== 'debug') console.error(JSON.stringify({ level, event, ...fields }));
}
