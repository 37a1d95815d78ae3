// Serves the pools that TRIAL_POOLS names.
import '../../../examples/shop/carts.ts';
import '../../../examples/shop/payments.ts';
import { Folder, files } from '../traffic/file-service.ts';
import { serve, workReporter } from './observed.ts';

await serve('files', files, { context: { onWork: workReporter('files') } });
await serve('folders', Folder, { context: { onWork: workReporter('folders') } });
