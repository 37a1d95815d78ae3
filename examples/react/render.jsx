import { renderToString } from 'react-dom/server';
import { CartPage } from './cart-page.jsx';

export function renderPage(user) {
  const app = renderToString(
    <div id="app" data-user={user}>
      <CartPage user={user} />
    </div>,
  );
  return `<!doctype html><meta charset="utf-8"><title>Cart</title>${app}<script type="module" src="/client.js"></script>`;
}
