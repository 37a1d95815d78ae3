import { startHttpApi } from '@rserpool/gateway';
import { gatewaySettings, parseListen, runGateway } from '../gateway-service.ts';
import { defineCommand } from '../program/define-command.ts';
import { readOptionFile } from '../settings/option-file.ts';
import { duration, parsed, text, texts, withDefault } from '../settings/setting.ts';
import { clientOptions } from '../settings/shared-settings.ts';

const defaultListen = '127.0.0.1:8500';

/** `rserpool gateway`: for languages without a library. */
export const gatewayCommand = defineCommand({
  name: 'gateway',
  summary: 'offer pools over HTTP: list and select their servers, and call their methods',
  arguments: [{ name: '<pools...>', description: 'the only pools that it exposes' }],
  settings: {
    listen: parsed('<address>', `port, host:port, or unix:path (default: ${defaultListen})`, parseListen),
    tokenFile: text('<file>', 'file with the bearer token that clients must send; required beyond loopback'),
    httpName: texts('<name>', 'host name that clients may use, beside localhost and IP addresses'),
    allowOrigin: texts('<origin>', 'web pages that may use it, such as https://shop.example'),
    timeout: withDefault(
      duration('<ms>', "how long to wait for a call's result or first item", { minMs: 1 }),
      10_000,
    ),
    ...gatewaySettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [
    ['gateway Web', 'then: curl http://127.0.0.1:8500/v1/pools/Web/select'],
    ['gateway orders', `then: curl -i -d '{"apples":2}' http://127.0.0.1:8500/v1/pools/orders/add`],
  ],
  notes: [
    'POST /v1/pools/POOL/METHOD   an RPC; send the RSerPool-Session header back to continue its session',
    'GET  /v1/pools/POOL/servers  all servers',
    "GET  /v1/pools/POOL/select   one server, by the pool's policy",
    "GET  /v1/prometheus          targets for Prometheus' HTTP service discovery",
  ],
  run: (context, values, names) =>
    runGateway(context, values, {
      title: 'HTTP API',
      following: { withLabels: true },
      start: (poolOf, common) =>
        startHttpApi([...new Set(names)].map(poolOf), {
          ...common,
          listen: values.listen ?? parseListen(defaultListen),
          token: values.tokenFile && readOptionFile('--token-file', values.tokenFile).trim(),
          hostNames: values.httpName,
          origins: values.allowOrigin,
          calling: { ...clientOptions(values, 'connects'), log: context.log, timeoutMs: values.timeout },
        }),
    }),
});
