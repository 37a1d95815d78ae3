import { StrictMode } from 'react';
import { hydrateRoot } from 'react-dom/client';
import { CartPage } from './cart-page.jsx';

const root = document.querySelector('#app');
hydrateRoot(
  root,
  <StrictMode>
    <CartPage user={root.dataset.user} />
  </StrictMode>,
);
