// The program of a SiteProcess. An error ends it, and its parent reports that.
import type { SiteAnswer, SiteCall } from './site-process.ts';
import { Site } from './site.ts';

const site = new Site(Number(process.argv[2]));

async function answer({ id, method, parameters }: SiteCall): Promise<void> {
  const result: unknown = await Reflect.apply(site[method].bind(site), undefined, parameters);
  process.send?.({ id, result } satisfies SiteAnswer);
}

process.on('message', (call: SiteCall) => void answer(call));
process.on('uncaughtException', (error) => {
  process.stderr.write(error.message, () => process.exit(1));
});
// However the parent has ended, perhaps even before this line.
process.on('disconnect', () => process.exit());
if (!process.connected) process.exit();
