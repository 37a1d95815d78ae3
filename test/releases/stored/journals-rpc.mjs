// journals.mjs, with the entry points of `rserpool/rpc`.
// There, a step is not repeated after 24 hours. So the calls start at a fixed time, and are resumed an hour later.
const startMs = Date.UTC(2027, 0, 1) + (process.argv[2] === undefined ? 0 : 3_600_000);
Date.now = () => startMs + Math.floor(performance.now());

await import('./journals.mjs?rpc');
