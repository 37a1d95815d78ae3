// A service with a server and a client. Its call is still running when NestJS has cleaned up and sent the signal again.
import 'reflect-metadata';
import { setImmediate } from 'node:timers/promises';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { connect, serve } from 'rserpool/rpc';
import { clientOptions, serverOptions } from './network.js';

const kill = process.kill.bind(process);
const signalledAgain = new Promise((resolve) => {
  process.kill = (...args) => (resolve(), kill(...args));
});

const prices = {
  async price() {
    console.log('busy');
    await signalledAgain;
    await setImmediate().then(setImmediate); // the signal has arrived
    return 100;
  },
};

class Shop {
  onApplicationShutdown(signal) {
    console.log(`cleaned up after ${signal}`);
  }
}
Module({
  providers: [
    { provide: 'prices', useFactory: () => serve('prices', prices, serverOptions(['price'])) },
    { provide: 'steady', useFactory: () => connect('steady', clientOptions()) },
  ],
})(Shop);

const application = await NestFactory.createApplicationContext(Shop, { logger: ['error'] });
application.enableShutdownHooks();
await application.get('steady').ping();
console.log('ready');
