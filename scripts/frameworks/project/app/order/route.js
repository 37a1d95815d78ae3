import { cookies } from 'next/headers';
import { addApples } from '../../lib/orders.js';

export async function POST(request) {
  const jar = await cookies();
  const { total, token } = await addApples(jar.get('order')?.value, await request.json());
  jar.set('order', token);
  return Response.json(total);
}
