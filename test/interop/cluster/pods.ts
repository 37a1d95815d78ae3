// What the scenarios ask about pods, and about the registrars in them.
import { api, inUrl } from './kubernetes.ts';
import { until } from './steps.ts';

export const podsPath = '/api/v1/namespaces/default/pods';

export interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string };
  readonly spec: {
    readonly nodeName?: string;
    readonly containers: readonly [{ readonly image: string; readonly env: readonly object[] }];
    readonly volumes: readonly { readonly name: string; readonly secret?: { readonly secretName: string } }[];
  };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly [
      { readonly started?: boolean; readonly ready: boolean; readonly restartCount: number },
    ];
  };
}

/** Also those that are leaving. @param app their label; default: all pods */
export async function pods(app?: string): Promise<Pod[]> {
  const query = app === undefined ? '' : `?labelSelector=app=${app}`;
  return (await api<{ items: Pod[] }>(podsPath + query)).items;
}

export const nameOf = (pod: Pod): string => pod.metadata.name;

export function isReady({ metadata, status }: Pod): boolean {
  return metadata.deletionTimestamp === undefined && status.containerStatuses?.[0].ready === true;
}

async function metric(pod: Pod, series: RegExp): Promise<number> {
  const url = `http://${inUrl(pod.status.podIP ?? '')}:9090/metrics`;
  const lines = (await (await fetch(url, { signal: AbortSignal.timeout(10_000) })).text()).split('\n');
  const line = lines.find((each) => series.test(each));
  return Number(line?.split(' ').at(-1) ?? 0);
}

/** Waits until these registrars know each other and no further one, and each lists this many servers of "orders". */
export async function untilAgreed(registrars: readonly Pod[], servers: number): Promise<void> {
  await until(`${registrars.length} registrars agree on ${servers} servers`, async () => {
    for (const pod of registrars) {
      const peers = await metric(pod, /^rserpool_registrar_peers\b/);
      const serving = await metric(pod, /^rserpool_registrar_pool_elements(?=.*"orders")(?=.*"serving")/);
      if (peers !== registrars.length - 1 || serving !== servers)
        throw new Error(`${nameOf(pod)} has ${peers} peers and ${serving} servers`);
    }
  });
}
