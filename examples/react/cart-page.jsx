'use client';
import { isUnusable, needsLogin, useCart } from './use-cart.js';

/** Back and Forward show a cached page, whose user may have signed out since. */
function reloadIfCached({ persisted }) {
  const [navigation] = performance.getEntriesByType('navigation');
  if (!persisted && navigation?.type !== 'back_forward') return;
  document.body.style.visibility = 'hidden';
  location.reload();
}
if (typeof window !== 'undefined') window.addEventListener('pageshow', reloadIfCached);

export function CartPage({ user }) {
  const cart = useCart(user);
  const { view, error, openOrderId, isBusy } = cart;

  async function signOut(event) {
    event.preventDefault();
    const form = event.currentTarget;
    const warning = 'Your order may be paid, but is not finished. It continues when you sign in here again.';
    if ((await cart.forget()) || confirm(warning)) form.submit();
  }

  return (
    <main aria-busy={isBusy}>
      <h1>Cart of {user}</h1>
      {view && (
        <fieldset disabled={isBusy || openOrderId !== undefined}>
          <p>{view.items.join(', ') || 'Your cart is empty.'}</p>
          <button onClick={() => cart.add('tea')}>Add tea</button>
          <button onClick={() => cart.add('cup')}>Add a cup</button>
          <button onClick={cart.pay} disabled={view.items.length === 0}>
            Pay €{(view.cents / 100).toFixed(2)}
          </button>
        </fieldset>
      )}
      <div role="status">
        {isBusy && <p>One moment…</p>}
        {view?.lastOrderId && <p>Order {view.lastOrderId} is on its way.</p>}
        {openOrderId && (
          <p>Order {openOrderId} may be paid, but is not finished. Please do not order again.</p>
        )}
      </div>
      {(error || openOrderId) && (
        <p role="alert">
          <Recovery cart={cart} user={user} />
        </p>
      )}
      <form method="post" action="/logout" onSubmit={signOut}>
        <button>Sign out</button>
      </form>
    </main>
  );
}

function Recovery({ cart, user }) {
  const { error, openOrderId } = cart;
  if (needsLogin(error)) return <a href="/login">Sign in as {user} to continue.</a>;
  if (['declined', 'cart-changed'].includes(error?.code)) return error.message;

  const retry = <button onClick={cart.retry}>Check again</button>;
  if (!isUnusable(error)) return <>Something went wrong. {retry}</>;
  return (
    <>
      We cannot continue with this cart.{' '}
      {openOrderId && 'Send us the order number before you start a new one. '}
      {retry}
      <button onClick={cart.startOver}>Start a new cart</button>
    </>
  );
}
