const refused = { 'no-server': 0, 'servers-full': 0, overload: 0, 'no-port': 0 };

/** The status of a SARA dispatcher that has no servers and no sessions. */
export const idleDispatcher = {
  role: 'active',
  pool: 'SipServers',
  load: 0,
  servers: [],
  isStandbyReady: false,
  address: '127.0.0.1:5060',
  streams: 0,
  registrations: 0,
  registrationsByServer: {},
  subscriptions: 0,
  abandonedCalls: 0,
  isReplicated: true,
  givenUp: {},
  refused,
  dropped: {},
  ended: {},
} as const;
