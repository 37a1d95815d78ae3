// The shop's products. The page shows these prices, but only the server computes what is charged.
export const catalog = {
  tea: { name: 'Green tea', cents: 850 },
  cup: { name: 'Cup', cents: 1_200 },
  pot: { name: 'Teapot', cents: 3_400 },
};

export type Sku = keyof typeof catalog;
export const skus = Object.keys(catalog) as Sku[];

export const totalCents = (items: Sku[]): number => items.reduce((sum, sku) => sum + catalog[sku].cents, 0);
