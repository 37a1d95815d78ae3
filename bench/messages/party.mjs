// A server or a client of the benchmark. It is JavaScript, so that no compiler runs in a measured process.
const settings = JSON.parse(process.argv[2]);
const { listen, clientOf } = await import(settings.system === 'ws' ? './ws.mjs' : './sessions.mjs');
const runSession = settings.role === 'client' ? await clientOf(settings) : undefined;
process.on('message', async (request) =>
  process.send(request === 'cpu' ? process.cpuUsage() : await runSession()),
);
process.on('disconnect', () => process.exit());
process.send(settings.role === 'server' ? await listen(settings) : 'ready');
