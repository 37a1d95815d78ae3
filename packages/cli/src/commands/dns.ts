import { startDnsServer, Zone } from '@rserpool/gateway';
import { hostAndPortText } from '@rserpool/pool/internal';
import { gatewaySettings, parsePort, runGateway } from '../gateway-service.ts';
import { defineCommand } from '../program/define-command.ts';
import { parsed, text, texts, wholeSeconds, withDefault } from '../settings/setting.ts';

/** `rserpool dns`: for load balancers and other programs that find servers by name. */
export const dnsCommand = defineCommand({
  name: 'dns',
  summary: 'answer DNS queries (SRV, A and AAAA) with the servers of pools',
  arguments: [
    { name: '<pools...>', description: 'pools to publish; name=pool gives one another name in DNS' },
  ],
  settings: {
    listen: withDefault(
      parsed('<address>', 'port or host:port, for UDP and TCP', parsePort, hostAndPortText),
      {
        host: '127.0.0.1',
        port: 8600,
      },
    ),
    zone: withDefault(
      text('<domain>', 'the only domain that it answers for; other names get REFUSED'),
      'pool',
    ),
    ttl: withDefault(wholeSeconds('how long answers may be cached', { min: 0, max: 86_400 }), 1),
    largeUdpTo: texts(
      '<network>',
      'clients that get UDP answers of up to 8,192 bytes, such as 192.0.2.0/24, in place of all private networks',
    ),
    ...gatewaySettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [
    ['dns Web', 'then: dig @127.0.0.1 -p 8600 _http._tcp.web.pool SRV'],
    ["dns 'db=Main database' --zone pools.internal", 'publish a pool as db.pools.internal'],
  ],
  notes: [
    'Names of the pool Web:',
    '  web.pool                     A, AAAA and SRV',
    '  _http._tcp.web.pool          SRV; any service name works in place of _http',
    '  ip-10-0-0-7-p8081.web.pool   A or AAAA of one server, the target of its SRV record',
    '  ip-10-0-0-7.web.pool         A or AAAA of a host that has servers',
    '',
    "SRV weights follow each server's weight or free capacity. Standby servers (by the policy priority,",
    "or --prefer-label) get a later SRV priority and weight 0, and are left out of the pool's A and AAAA",
    'records. Until a registrar has answered, pools get SERVFAIL.',
  ],
  run: (context, values, operands) =>
    runGateway(context, values, {
      title: `DNS server for zone ${values.zone}`,
      missingPolicyText: 'answers list the servers in turn; add --policy-module',
      start(poolOf, common) {
        const pools = operands.map((operand) => {
          const [, label = operand, name = operand] = /^(.*?)=(.*)$/.exec(operand) ?? [];
          return [label, poolOf(name)] as const;
        });
        const { zone, ttl, listen, largeUdpTo } = values;
        return startDnsServer(new Zone(zone, ttl, pools), {
          ...common,
          listen,
          largeUdpTo: largeUdpTo.length > 0 ? largeUdpTo : undefined,
        });
      },
    }),
});
