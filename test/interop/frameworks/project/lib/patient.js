// The library as the files of docs/rpc/frameworks.md get it here: with the same functions, and time limits that no busy machine reaches.
import { connect as hastyConnect, serve as hastyServe } from 'rserpool/rpc';
import { clientOptions, serverOptions } from './network.js';

export const connect = (pool, options) => hastyConnect(pool, { ...clientOptions(), ...options });
export const serve = (pool, handlers, options) =>
  hastyServe(pool, handlers, { ...serverOptions(), ...options });
