// SIGTERM comes while a phone is registered and in a call, and the partner is absent.
import { clientAsks, startSara } from './shared/sara.mjs';

const pair = ['--listen', '127.0.0.1:7060', '--partner', '127.0.0.1:7061', '--handover-limit', '0'];
const { node, dispatcher } = await startSara(...pair);
await clientAsks('REGISTER');
await clientAsks('INVITE');
node.child.kill();
const { exitCode, stdout } = await node.ended;
console.log('node:', exitCode, stdout.trim().split('\n').at(-1));
dispatcher.child.kill();
console.log('dispatcher:', (await dispatcher.ended).exitCode);
process.exit();
