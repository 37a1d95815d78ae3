// The deprecated `serve` finds its caller in the stack by itself, so a reload must replace its server too.
import { serve } from 'rserpool';
import { serverOptions } from './network.js';

export const server = await serve('deprecated', { ping() {} }, serverOptions());
