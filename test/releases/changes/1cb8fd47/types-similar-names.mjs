// Corrects 0.3.0: the compiler refused a method that a subclass adds, if its name resembles another.
import { compile } from './shared/types.mjs';

compile({
  names: `import { serve } from 'rserpool';
    class Cart { item() {} }
    const Chosen: typeof Cart = class extends Cart { async *items() {} };
    await serve('p', Chosen, { methods: ['item', 'items'] });
    await serve('p', Chosen, { readAhead: ['items'] });
    const mailer = { send() {} };
    Object.assign(mailer, { sends() {} });
    await serve('p', mailer, { once: ['sends'] });`,
});
