// The rserpool command, which the lab bundles into one file.
import { main } from '@rserpool/cli';

process.exitCode = await main(process.argv.slice(2));
setTimeout(() => process.exit(), 500).unref();
