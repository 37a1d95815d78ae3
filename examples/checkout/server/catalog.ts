// The shop's products. The page gets them from the server, because its own script may be older than the prices.
export const catalog = {
  tea: { name: 'Green tea', cents: 850 },
  cup: { name: 'Cup', cents: 1_200 },
  pot: { name: 'Teapot', cents: 3_400 },
};

export type Catalog = typeof catalog;
export type Sku = keyof Catalog;
export const skus = Object.keys(catalog) as Sku[];

export const totalCents = (items: Sku[]): number => items.reduce((sum, sku) => sum + catalog[sku].cents, 0);
