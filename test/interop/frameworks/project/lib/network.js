// Options with which no clock decides a check, however little CPU time it gets.
const hourMs = 3_600_000;
const timing = { connectTimeoutMs: hourMs, heartbeatTimeoutMs: hourMs, closeTimeoutMs: hourMs };
const shared = () => ({ registrars: [process.env.RSERPOOL_REGISTRAR], timing, timeoutMs: hourMs });

export const registrarOptions = {
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  transport: 'sctp-udp', // its sctp:// address selects SCTP for servers and clients too
  timing,
  timers: { keepAliveTimeoutMs: hourMs },
};
export const clientOptions = () => ({ ...shared(), silenceTimeoutMs: hourMs });
export const serverOptions = (methods) => ({
  ...shared(),
  methods,
  key: 'ab'.repeat(32),
  drainTimeoutMs: hourMs,
  deregistrationTimeoutMs: hourMs,
  registrationLifeMs: hourMs,
});
