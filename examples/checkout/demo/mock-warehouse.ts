import { MockApi, type Reply, errorReply, jsonReply } from './mock-api.ts';

export class MockWarehouse extends MockApi {
  /** The items of each shipped parcel. */
  readonly parcels: string[][] = [];

  protected async execute(route: string, body: string): Promise<Reply> {
    if (route !== 'POST /warehouse/parcels')
      return errorReply(404, 'invalid_request_error', `Not found: ${route}`);
    const { items } = JSON.parse(body) as { items: string[] };
    const parcel = this.parcels.push(items);
    this.hooks.log(`shipped ${items.join(', ')}`);
    await this.hooks.delayReply();
    return jsonReply(201, { parcel });
  }
}
