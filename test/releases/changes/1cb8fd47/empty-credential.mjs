// Corrects 0.2.0: a registrar whose credential a template had lost admitted everybody.
import { startRegistrar } from './shared/operations.mjs';

process.env.RSERPOOL_CREDENTIAL = '';
console.log(
  await startRegistrar().then(
    () => 'runs without a credential',
    (error) => error.code,
  ),
);
process.exit();
