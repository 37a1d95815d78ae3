import { startHttpApi, watchedToken } from '@rserpool/gateway';
import { gatewaySettings, parseListen, runGateway } from '../gateway-service.ts';
import { defineCommand } from '../program/define-command.ts';
import { duration, flag, integer, parsed, text, texts, withDefault } from '../settings/setting.ts';
import { clientOptions } from '../settings/shared-settings.ts';

const defaultListen = '127.0.0.1:8500';

/** `rserpool gateway`: for languages without a library. */
export const gatewayCommand = defineCommand({
  name: 'gateway',
  summary: 'offer pools over HTTP: list and select their servers, and call their methods',
  arguments: [{ name: '<pools...>', description: 'the only pools that it exposes' }],
  settings: {
    listen: parsed('<address>', `port, host:port, or unix:path (default: ${defaultListen})`, parseListen),
    tokenFile: text(
      '<file>',
      'file with a bearer token that allows lists and calls; read again when it changes',
    ),
    listTokenFile: text('<file>', 'like --token-file, for a token that allows only lists of servers'),
    callTokenFile: text('<file>', 'like --token-file, for a token that allows only calls'),
    publicPool: texts('<pool>', 'anybody may call this pool, without a token'),
    forwardHeader: texts(
      '<name>',
      "header that servers get as call.meta['http.NAME'], such as Authorization",
    ),
    callerHeader: texts(
      '<name>',
      'header, or cookie:NAME, that keeps the idempotency keys of users apart and stays the same in a retry; required with --forward-header, except for request IDs, trace headers and client addresses',
    ),
    httpName: texts('<name>', 'host name that clients may use, beside localhost and IP addresses'),
    allowOrigin: texts('<origin>', 'web pages that may use it, such as https://shop.example'),
    timeout: withDefault(
      duration('<time>', "how long to wait for a call's result or first item", { minMs: 1 }),
      10_000,
    ),
    maxDeliveryAttempts: integer(
      '<count>',
      'a call fails when it has lost this many servers in a row; default: 5',
      { min: 1 },
    ),
    noMemoryBudget: flag('accept requests even when the heap is filling up; a flood can then crash it'),
    ...gatewaySettings,
  },
  logLevel: 'info',
  isService: true,
  examples: [
    ['gateway Web', 'then: curl http://127.0.0.1:8500/v1/pools/Web/select'],
    ['gateway orders', `then: curl -i -d '{"apples":2}' http://127.0.0.1:8500/v1/pools/orders/add`],
  ],
  notes: [
    'POST /v1/pools/POOL/METHOD      a call; send the header RSerPool-Session back to continue its session',
    'POST /v1/calls/POOL/METHOD      a call with {"input":...,"session":...}, as rserpool/rpc/browser makes it',
    'GET  /v1/pools                  the pools that were named at the start',
    "GET  /v1/pools/POOL/servers     each server's address, host, port, protocol, policy and labels",
    "GET  /v1/pools/POOL/select      one server, by the pool's policy; ?exclude=ADDRESS skips a server",
    'GET  /v1/pools/POOL/prometheus  targets for Prometheus, with labels as __meta_rserpool_label_NAME',
    'GET  /v1/prometheus             the targets of all pools',
  ],
  async run(context, values, names) {
    const files: ReturnType<typeof watchedToken>[] = [];
    const tokenIn = (option: string, path: string | undefined): { value: string } | undefined =>
      path === undefined ? undefined : files[files.push(watchedToken(option, path, context.log)) - 1];
    try {
      return await runGateway(context, values, {
        title: 'HTTP API',
        missingPolicyText: '/select returns the servers in turn; add --policy-module',
        following: { withLabels: true },
        start: (poolOf, common) =>
          startHttpApi([...new Set(names)].map(poolOf), {
            ...common,
            listen: values.listen ?? parseListen(defaultListen),
            token: tokenIn('--token-file', values.tokenFile),
            listToken: tokenIn('--list-token-file', values.listTokenFile),
            callToken: tokenIn('--call-token-file', values.callTokenFile),
            publicPools: values.publicPool,
            forwardHeaders: values.forwardHeader,
            callerHeaders: values.callerHeader,
            hostNames: values.httpName,
            origins: values.allowOrigin,
            memoryBudget: !values.noMemoryBudget,
            maxDeliveryAttempts: values.maxDeliveryAttempts,
            calling: { ...clientOptions(values, 'connects'), log: context.log, timeoutMs: values.timeout },
          }),
      });
    } finally {
      for (const file of files) file.close();
    }
  },
});
