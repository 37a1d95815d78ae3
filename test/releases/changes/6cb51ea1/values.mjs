import { inspect } from 'node:util';
import { connect, Registrar, serve } from 'rserpool';

await Registrar.start();
await serve('Echo', { echo: (value) => value });
const client = await connect('Echo');
for (const value of [{ name: undefined }, new Date(0), NaN, new Map([[1, 2]]), Buffer.from('a')])
  console.log(await client.echo(value).then(inspect, (error) => error.code));
process.exit();
