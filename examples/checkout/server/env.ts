import { z } from 'zod';

export const env = z
  .object({
    DATABASE_URL: z.string(),
    STRIPE_SECRET_KEY: z.string(),
    STRIPE_URL: z.url(),
    WAREHOUSE_URL: z.url(),
  })
  .parse(process.env);
