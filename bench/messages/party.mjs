// A server or a client of the benchmark. It is JavaScript, so that no compiler runs in a measured process.
const settings = JSON.parse(process.argv[2]);
const { listen, clientOf } = await import(settings.library === undefined ? './ws.mjs' : './sessions.mjs');
const runSession = settings.role === 'client' ? await clientOf(settings) : undefined;

/** @returns how many states have arrived */
async function runSessions(count) {
  let states = 0;
  for (let done = 0; done < count; done++) states += await runSession();
  return states;
}

process.on('message', async (request) =>
  process.send(request === 'cpu' ? process.cpuUsage() : await runSessions(request.sessions)),
);
process.on('disconnect', () => process.exit());
process.send(settings.role === 'server' ? await listen(settings) : 'ready');
