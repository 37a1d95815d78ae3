// Kubernetes: the pool of deploy/kubernetes.yaml is installed, and then each of its parts is cut off or replaced.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict';
import { lookup } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { Calls } from './calls.ts';
import { buildImage } from './docker.ts';
import { api, loadImages, startKubernetes } from './kubernetes.ts';
import type { Family } from './kubernetes.ts';
import type { Machine } from './machines.ts';
import { isReady, nameOf, pods, podsPath, untilAgreed } from './pods.ts';
import type { Pod } from './pods.ts';
import { startPrometheus, untilAllAreScraped, untilExpiryAlert } from './prometheus.ts';
import { copyOfDeploy, fromManual, shell, step, until } from './steps.ts';
import { machineDockerfile, tryWorkers } from './workers.ts';

const place = { folder: '/home/kubernetes' };
const rserpool = 'node_modules/.bin/rserpool'; // starts sooner than npx
const follow = (words: string): Promise<string> =>
  shell(fromManual('operations/deployment.md', words), place);
const makeSecrets = (): Promise<string> => follow('kubectl create secret');
const staysConnected = ({ spec }: Pod): boolean => spec.nodeName === 'node-1';

/** @param prepared resolves when Docker has the image orders:1 */
export async function tryKubernetes(family: Family, prepared: Promise<void>): Promise<void> {
  const starting = step('Kubernetes: two nodes start', () => startKubernetes(family));
  const [nodes] = await Promise.all([starting, prepared.then(prepareFiles)]);
  await loadImages(nodes, 'pause:1', 'orders:1', 'orders:2', 'orders:stuck', 'machine:1');
  const calls = await step('Kubernetes: the pool starts in a restricted namespace', () => install(nodes));
  await startPrometheus(place);

  await calls.survive('a node is cut off, and returns', () => cutOff(calls));
  await Promise.all([
    calls
      .survive('a release that never joins its pool replaces no server', releaseStuckImage)
      .then(() =>
        calls.survive('the servers are replaced', () => replace('orders', () => follow('set image'))),
      ),
    calls.survive('the registrars are replaced', () => replace('registrar', restartRegistrars)),
    calls.survive('evicted machines of `run` are replaced, and each job has one result', () =>
      tryWorkers(place),
    ),
  ]);
  await step('Kubernetes: Prometheus scrapes every pod, and reports that certificates expire', () =>
    Promise.all([untilAllAreScraped(), untilExpiryAlert('fires')]),
  );
  await calls.survive('the authority is replaced', () => replaceAuthority(nodes, calls));
  await step('Kubernetes: the new certificates end the alert', () => untilExpiryAlert('ends'));

  await untilAgreed(await pods('registrar'), 3);
  const restarted = (await pods()).filter(({ status }) => status.containerStatuses?.[0].restartCount !== 0);
  deepEqual(restarted.map(nameOf), [], 'containers have restarted');
  calls.stop();
}

async function prepareFiles(): Promise<void> {
  await copyOfDeploy('kubernetes');
  const wrongRegistrar = '--import=data:text/javascript,process.env.RSERPOOL_REGISTRAR=%27nowhere%27';
  await Promise.all([
    shell(`${fromManual('tools/jobs.md', 'keys/access.txt')}\n${rserpool} keys --renew --days 10`, place),
    shell(`docker tag orders:1 orders:2
      tar -c -C /usr/bin catatonit | docker import --change 'USER 65535' --change 'CMD ["/catatonit", "-P"]' - pause:1`),
    buildImage('orders:stuck', `FROM orders:1\nENV NODE_OPTIONS=${wrongRegistrar}`),
    buildImage('machine:1', machineDockerfile()),
  ]);
}

async function install(nodes: readonly Machine[]): Promise<Calls> {
  await shell('kubectl label namespace default pod-security.kubernetes.io/enforce=restricted');
  await makeSecrets();
  const [printed] = await Promise.all([follow('kubectl apply -f kubernetes.yaml'), closeOtherPorts(nodes)]);
  match(printed, /^registrar 0x/m);
  await untilAgreed(await pods('registrar'), 3);
  await until('the client has an answer', async () =>
    match(await shell('kubectl logs -l app=shop'), /^apples: /m),
  );

  // The caller runs in a copy of the client's pod, on the node that is not cut off.
  const [{ spec }] = (await pods('shop')) as [Pod];
  const command = ['node', '--input-type=module', '--eval', readFileSync('/lab/caller.mjs', 'utf8')];
  const value = (await pods('orders')).find((pod) => !staysConnected(pod))?.metadata.name;
  const env = [...spec.containers[0].env, { name: 'PREFERRED_HOST', value }];
  const containers = [{ ...spec.containers[0], command, env }];
  await api(podsPath, {
    metadata: { name: 'caller', labels: { app: 'caller' } },
    spec: { ...spec, containers, nodeName: 'node-1' },
  });
  await until('the caller runs', async () => (await pods('caller')).some(isReady));
  const calls = new Calls('Kubernetes', 'exec kubectl logs --follow caller');
  await calls.goOn();
  return calls;
}

interface Policy {
  readonly spec: { readonly ingress: readonly { readonly ports: readonly { readonly port: number }[] }[] };
}

/** No plugin enforces the NetworkPolicies here. This shows at least that the pool needs no port but theirs. */
async function closeOtherPorts(nodes: readonly Machine[]): Promise<void> {
  const policies = async (): Promise<Policy[]> =>
    (await api<{ items: Policy[] }>('/apis/networking.k8s.io/v1/networkpolicies')).items;
  await until('both policies exist', async () => (await policies()).length === 2);
  const ports = (await policies()).flatMap(({ spec }) => spec.ingress.flatMap((rule) => rule.ports));
  const rules = `table inet policies { chain to-pods { type filter hook forward priority 0
    oifname "veth*" ct state new tcp dport != { ${ports.map(({ port }) => port).join()} } drop
    oifname "veth*" ct state new meta l4proto udp drop; }; }`;
  await Promise.all(nodes.map((node) => shell(`nft '${rules}'`, node)));
}

async function cutOff(calls: Calls): Promise<void> {
  const [registrars, servers] = await Promise.all([pods('registrar'), pods('orders')]);
  for (const each of [registrars, servers])
    ok(each.some(staysConnected) && !each.every(staysConnected), 'all are on one node');
  // A new client knows only what DNS says, and CoreDNS may have cached an answer from when the first registrar was alone.
  await until('DNS lists every registrar', async () => {
    const found = await lookup('registrar.default.svc.cluster.local', { all: true });
    deepEqual(
      found.map(({ address }) => address).sort(),
      registrars.map(({ status }) => status.podIP).sort(),
    );
  });
  const { failovers } = calls.tally;
  await shell('ip link set node-2 down');
  try {
    await untilAgreed(registrars.filter(staysConnected), servers.filter(staysConnected).length);
    await calls.goOn();
  } finally {
    await shell('ip link set node-2 up');
  }
  ok(calls.tally.failovers > failovers, 'no session was on that node');
  await untilAgreed(registrars, 3);
}

async function releaseStuckImage(): Promise<void> {
  const before = (await pods('orders')).map(nameOf);
  const allow = (seconds: number): Promise<string> =>
    shell(`kubectl patch deployment/orders --patch '{"spec": {"progressDeadlineSeconds": ${seconds}}}'`);
  const releasing = shell(
    fromManual('operations/deployment.md', 'set image').replace('orders:2', 'orders:stuck'),
  );
  const fails = rejects(releasing, /exceeded its progress deadline/);
  const runs = ({ spec, status }: Pod): boolean =>
    spec.containers[0].image === 'orders:stuck' && status.containerStatuses?.[0].started === true;
  await Promise.all([
    fails,
    until('the release runs', async () => (await pods('orders')).some(runs)).then(() => allow(12)),
  ]);
  deepEqual((await pods('orders')).filter(isReady).map(nameOf), before);
  await allow(600);
  await shell('kubectl rollout undo deployment/orders');
}

function restartRegistrars(): Promise<string> {
  return shell('kubectl rollout restart deployment/registrar; kubectl rollout status deployment/registrar');
}

async function replace(app: string, rollOut: () => Promise<unknown>): Promise<void> {
  const before = (await pods(app)).map(nameOf);
  await rollOut();
  await until(`the old pods of ${app} have gone`, async () =>
    (await pods(app)).every((pod) => !before.includes(nameOf(pod))),
  );
  equal((await pods(app)).filter(isReady).length, 3);
}

async function replaceAuthority(nodes: readonly Machine[], calls: Calls): Promise<void> {
  const read = (path: string): string => readFileSync(path, 'utf8');
  const authorities = (): string => read(`${place.folder}/keys/client/ca.crt`);
  const hasFiles = ({ metadata, spec }: Pod): boolean => {
    const root = nodes.find(({ name }) => name === spec.nodeName)?.root;
    const mounted = `${root}/var/lib/kubelet/pods/${metadata.uid}/volumes/kubernetes.io~secret/credential`;
    const { secret } = spec.volumes.find(({ name }) => name === 'credential') ?? {};
    const made = `${place.folder}/keys/${secret?.secretName.replace('rserpool-', '')}`;
    return ['ca.crt', 'tls.crt'].every((file) => read(`${mounted}/${file}`) === read(`${made}/${file}`));
  };
  const old = authorities();
  for (let i = 0; i < 3; i++) {
    await shell(`${rserpool} keys --rotate authority`, place);
    await makeSecrets();
    await shell('kubectl annotate pods --all --overwrite keys="$(date)"');
    await until('every pod has the files', async () => (await pods()).every(hasFiles));
    await calls.goOn(4); // for the processes to read them, and to make new connections with them
  }
  ok(!authorities().includes(old), 'the old authority is still trusted');
}

export const kubernetesLogs = `kubectl get nodes,pods --output wide
  kubectl get events --field-selector type=Warning --sort-by lastTimestamp | tail -n 20
  for pod in $(kubectl get pods --output name); do kubectl logs --prefix --tail 12 $pod 2>&1 || true; done`;
