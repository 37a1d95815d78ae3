import { cookies } from 'next/headers';
import { addApples } from '../lib/orders.js';

async function add(form) {
  'use server';
  const jar = await cookies();
  const { token } = await addApples(jar.get('order')?.value, Number(form.get('apples')));
  jar.set('order', token);
}

export default function Page() {
  return (
    <form action={add}>
      <input name="apples" />
    </form>
  );
}
