// The certificate of one host of each role is about to expire, or has expired.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault, Rows } from '../row.ts';
import type { Site } from '../site.ts';

const daySeconds = 86_400;
/** Long enough for the host to load the certificate, which it would refuse once expired. */
const briefLifeSeconds = 20;

/** Gives one host a certificate with this much time left, as if it had missed the last renewal. */
async function shortenLife(site: Site, name: string, seconds: number): Promise<void> {
  // The command takes whole days. Most rows do not need this package, which loads slowly.
  const { updateKeyFolder } = await import('../../../../packages/operations/src/keys/key-folder.ts');
  await updateKeyFolder('keys', { pool: [], days: seconds / daySeconds, renew: true, rotate: undefined });
  const host = site.host(name);
  host.copyCredential();
  await host.logs(/files reloaded/);
}

async function renew(site: Site): Promise<void> {
  await site.rserpool('keys', '--renew');
  site.distribute();
}

type Signs = Pick<Fault, 'pools' | 'alerts' | 'optionalAlerts' | 'clues' | 'inspect'>;

function expiring(name: string, signs: Signs): Fault {
  const cause = async (site: Site): Promise<void> => {
    await shortenLife(site, name, 5 * daySeconds);
    await site.rserpool('keys', '--renew'); // for the operator
  };
  return { kind: 'fault', ...signs, cause, remedy: renew };
}

/** @param reconnect Open connections outlast a certificate, so some faults show only after routine work. */
function expired(name: string, signs: Signs, reconnect?: (site: Site) => Promise<void>): Fault {
  const cause = async (site: Site): Promise<void> => {
    await shortenLife(site, name, briefLifeSeconds);
    await site.rserpool('keys', '--renew'); // for the operator, and for new hosts
    await sleep(1_000 * briefLifeSeconds);
    await reconnect?.(site);
  };
  return { kind: 'fault', ...signs, cause, remedy: renew };
}

async function restartRegistrars(site: Site): Promise<void> {
  for (const registrar of site.hostsOf('registrar')) await registrar.restart();
}

async function assertOnlyExpiryInDump(site: Site, name: string): Promise<void> {
  const dump = await site.operate('dump');
  const hosts = Array.from(dump.matchAll(/^0x\w+ +(\S+) .*\d{4}-\d\d-\d\d/gm), ([, host]) => host);
  assert.match(dump, /certificate expires/);
  assert.deepEqual(hosts, [name], dump);
}

export const certificateRows: Rows = {
  'expired-registrar': expired('registrar-1', {
    pools: ['orders'],
    alerts: { CertificateExpires: /registrar-1/, RegistrarNotReady: /registrar-1/ },
    clues: [],
  }),
  'expired-server': expired('orders-1', {
    pools: ['orders'],
    alerts: { ServerCertificateExpires: /pool orders/, ServersExpired: /pool orders/ },
    optionalAlerts: { ClientCertificateExpires: /at orders-1 / }, // once it has looked up its own pool, to rebalance
    clues: [{ alert: 'ServersExpired', source: 'dump', search: 'expired', shows: /orders-1/ }],
  }),
  // The proxy never sees this certificate, so the server keeps serving until it loses its registrar.
  'expired-register': expired(
    'web-1',
    {
      pools: ['web'],
      alerts: {
        ServerCertificateExpires: /pool web/,
        HandshakesRefused: /expired/,
        ServerOutOfPool: /at web-1:/,
      },
      optionalAlerts: { ServersDie: /./ }, // unless the registrar that has counted the loss restarts before a scrape
      clues: [
        {
          alert: 'HandshakesRefused',
          source: 'registrars',
          search: 'connection refused',
          shows: /expired.*web-1/,
        },
      ],
    },
    restartRegistrars,
  ),
  'expired-client': expired(
    'client',
    {
      pools: ['orders'],
      alerts: { ClientCertificateExpires: /at client /, HandshakesRefused: /expired/ },
      clues: [
        {
          alert: 'HandshakesRefused',
          source: 'orders-4',
          search: 'connection refused',
          shows: /expired.*'client'/,
        },
      ],
    },
    (site) => site.deploy('orders'),
  ),
  'expired-proxy': expired(
    'proxy',
    {
      pools: ['web'],
      alerts: { ClientCertificateExpires: /at proxy /, HandshakesRefused: /expired/, ProxyStale: /proxy/ },
      clues: [
        {
          alert: 'HandshakesRefused',
          source: 'registrars',
          search: 'connection refused',
          shows: /expired.*"proxy"/,
        },
      ],
    },
    restartRegistrars,
  ),

  'expiring-registrar': expiring('registrar-1', {
    pools: ['orders'],
    alerts: { CertificateExpires: /registrar-1/ },
    clues: [],
  }),
  'expiring-server': expiring('apples-1', {
    pools: ['apples'],
    alerts: { ServerCertificateExpires: /pool apples/ },
    clues: [],
    inspect: (site) => assertOnlyExpiryInDump(site, 'apples-1'),
  }),
  'expiring-register': expiring('web-1', {
    pools: ['web'],
    alerts: { ServerCertificateExpires: /pool web/ },
    clues: [],
    inspect: (site) => assertOnlyExpiryInDump(site, 'web-1'),
  }),
  'expiring-client': expiring('client', {
    pools: ['orders'],
    alerts: { ClientCertificateExpires: /at client / },
    clues: [],
  }),
  'expiring-proxy': expiring('proxy', {
    pools: ['web'],
    alerts: { ClientCertificateExpires: /at proxy / },
    clues: [],
  }),
};
