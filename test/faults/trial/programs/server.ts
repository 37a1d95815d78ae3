// Serves the pools that TRIAL_POOLS names.
import { once } from 'node:events';
import '../../../../examples/shop/carts.ts';
import '../../../../examples/shop/payments.ts';
import { report } from '../events.ts';
import { Folder, files } from '../traffic/file-service.ts';
import { ports, webServer } from '../traffic/web-service.ts';
import { register, serve, workReporter } from './observed.ts';

const leaving = await serve('files', files, {
  methods: ['read', 'checksum', 'echo', 'download', 'replay', 'upload'],
  context: { onWork: workReporter('files') },
});
await Promise.all([
  serve('folders', Folder, {
    methods: ['setCover', 'append', 'put', 'take', 'state'],
    context: { onWork: workReporter('folders') },
  }),
  leaving && serveWeb(leaving),
]);

/** The web server shares the process of the file service, and so all its faults. */
async function serveWeb(until: AbortSignal): Promise<void> {
  await once(webServer(report, workReporter('Web')).listen(ports.web), 'listening');
  await register('Web', `tcp:${process.env['TRIAL_ADDRESS'] ?? ''}:${ports.web}`, until);
}
