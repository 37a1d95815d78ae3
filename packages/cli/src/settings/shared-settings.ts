import {
  type AnnounceOptions,
  type ClientOptions,
  type Labels,
  type NetworkOptions,
  parseLabels,
  type PoolElementOptions,
  transportNames,
} from '@rserpool/pool';
import { parseHostAndPort } from '@rserpool/pool/internal';
import { defaultTransportTiming } from '@rserpool/transport';
import { componentStatusPort } from '@rserpool/wire';
import {
  byteCount,
  choice,
  flag,
  inGroup,
  namesOf,
  numbers,
  parsed,
  type SettingValues,
  text,
  texts,
  timerDuration,
  withDefault,
} from './setting.ts';
import { tlsOptions, type TlsRole, tlsSettings } from './tls-settings.ts';

/** Settings of associations. */
export const associationSettings = {
  ...inGroup('Network', {
    transport: choice(
      '<transport>',
      "transport of addresses without sctp://, tcp:// or tls:// (default: auto: TLS with any TLS option; else SCTP in UDP for serve, run and RSPLIB's clients, or if an option needs it; else TCP)",
      transportNames,
    ),
    scope: text(
      '<name>',
      'name of the operation scope, such as production; its registrars refuse other names, and servers or registrars without one',
    ),
    mtu: byteCount(
      'largest IP packet of SCTP in UDP and sctp-raw (default: 1280, or what path MTU discovery finds)',
      { min: 1_280, max: 65_535 },
    ),
    multipath: choice(
      '<mode>',
      'send over all network paths at once, with this congestion control (default: off; lia for run)',
      ['off', 'lia', 'cmt', 'rp1', 'rp2'],
    ),
    backupNetwork: texts('<cidr>', 'send over this network only while no other path works'),
    timing: numbers(
      '<name=ms>',
      `change a transport timeout: ${Object.keys(defaultTransportTiming).join(', ')}`,
      namesOf(defaultTransportTiming),
    ),
  }),
  ...inGroup('TLS', tlsSettings),
};

/** Explains the format of addresses in `--help`. */
export const addressNotes = [
  'Addresses are host:port, with sctp://, tcp:// or tls:// in front to choose a transport. An SCTP endpoint can have several:',
  'sctp://10.1.1.1,10.2.1.1:3863. SCTP in UDP uses the same number for both ports; add ?udp=9899 to use another UDP port.',
];

/** Settings of registrars, pool elements and pool users. */
export const networkSettings = {
  ...inGroup('Network', {
    announce: flag('use multicast to find registrars, and to announce this one if it is a registrar'),
    announceInterface: texts('<name>', 'network interface for multicast, by name or address (default: all)'),
    asapGroup: text(
      '<address:port>',
      'multicast group for clients (default: 224.0.1.185:3863; RSPLIB uses 239.0.0.50:3863)',
    ),
    profile: choice('<profile>', 'always use this dialect (default: the one that each peer uses)', [
      'rfc',
      'rsplib',
    ]),
  }),
  ...associationSettings,
};

/** Settings of commands that start a registrar or a pool element. */
export const exposureSettings = inGroup('Network', {
  insecure: flag(
    'listen beyond loopback although peers do not authenticate: any host that reaches this process can join or use its pools',
  ),
});

const registrarUserSettings = {
  registrar: texts('<address>', 'address of a registrar (default: 127.0.0.1:3863; with TLS port 3864)'),
  nearestRegistrar: flag(
    'move to a registrar that is clearly nearer, such as that of this site after its restart',
  ),
  ...networkSettings,
};

/** Settings of pool users. */
export const clientSettings = {
  ...registrarUserSettings,
  requireLabel: texts('<name=value>', 'use only servers with this label'),
  preferLabel: texts('<name=value>', 'use servers with this label while one of them works'),
};

/** Settings of pool elements. */
export const elementSettings = {
  ...registrarUserSettings,
  ...exposureSettings,
  label: texts('<name=value>', 'label of this server, such as zone=a or version=1.4'),
  allowDrain: flag(
    'without an access file: let anybody take this server out of service with `rserpool drain`',
  ),
  startDrained: flag('join the pool drained, until `rserpool drain --resume`'),
};

type AssociationOptions = Omit<NetworkOptions, 'log'>;
type RegistrarUserOptions = AssociationOptions &
  Pick<ClientOptions, 'announce' | 'registrars' | 'nearestRegistrar'>;

/**
 * Converts {@link associationSettings} to options of the library.
 * @throws CommandError usage, as {@link tlsOptions}
 */
export function associationOptions(
  values: SettingValues<typeof associationSettings>,
  role: TlsRole,
): AssociationOptions {
  const { transport, timing, mtu: mtuBytes, credential, access, scope, multipath, backupNetwork } = values;
  return given({
    transport,
    tlsFiles: tlsOptions(values, role),
    credential,
    access,
    scope,
    timing,
    mtuBytes,
    multipath,
    backupNetworks: backupNetwork.length > 0 ? backupNetwork : undefined,
  });
}

/**
 * Converts {@link networkSettings} to options of the library.
 * @throws CommandError usage, as {@link tlsOptions}
 */
export function networkOptions(
  values: SettingValues<typeof networkSettings> & { readonly enrpGroup?: string | undefined },
  role: TlsRole,
): AssociationOptions & {
  readonly announce?: AnnounceOptions;
} {
  const { profile, announce, asapGroup, enrpGroup, announceInterface } = values;
  const interfaces = announceInterface.length > 0 ? announceInterface : undefined;
  return {
    ...given({ profile, announce: announce ? given({ asapGroup, enrpGroup, interfaces }) : undefined }),
    ...associationOptions(values, role),
  };
}

/**
 * Converts {@link clientSettings} to options of the library.
 * @throws CommandError usage, as {@link tlsOptions}
 */
export function clientOptions(
  values: SettingValues<typeof clientSettings>,
  role: TlsRole,
): RegistrarUserOptions & { readonly requireLabels?: Labels; readonly preferLabels?: Labels } {
  const requireLabels = labelsOf(values.requireLabel, '--require-label');
  const preferLabels = labelsOf(values.preferLabel, '--prefer-label');
  return { ...registrarUserOptions(values, role), ...given({ requireLabels, preferLabels }) };
}

/**
 * Converts {@link elementSettings} to options of the library.
 * @throws CommandError usage, as {@link tlsOptions}
 */
export function elementOptions(
  values: SettingValues<typeof elementSettings>,
): RegistrarUserOptions &
  Pick<PoolElementOptions, 'labels' | 'allowDrain' | 'startDrained' | 'probes' | 'signals'> {
  const labels = labelsOf(values.label, '--label');
  return {
    ...registrarUserOptions(values, 'listens'),
    insecure: values.insecure,
    probes: false, // RSERPOOL_PROBES is only for the commands that have --probes
    signals: false, // each command leaves its pool in its own way, and has its own exit codes
    ...given({
      labels,
      allowDrain: values.allowDrain || undefined,
      startDrained: values.startDrained || undefined,
    }),
  };
}

function labelsOf(written: readonly string[], option: string): Labels | undefined {
  return written.length === 0 ? undefined : parseLabels(written, option);
}

function registrarUserOptions(
  values: SettingValues<typeof registrarUserSettings>,
  role: TlsRole,
): RegistrarUserOptions {
  // With --announce, registrars are found by multicast, and the default address is not needed.
  const registrars = values.registrar.length > 0 || values.announce ? values.registrar : undefined;
  return {
    ...networkOptions(values, role),
    ...given({ registrars, nearestRegistrar: values.nearestRegistrar || undefined }),
  };
}

/** Settings of components that report their status to `rserpool status` or RSPLIB's cspmonitor. */
export const statusReportSettings = inGroup('Monitoring', {
  statusServer: parsed(
    '<host:port>',
    'send status reports to `rserpool status` there (default port: 2960)',
    (text) => parseHostAndPort(text, { host: '127.0.0.1', port: componentStatusPort }),
  ),
  statusInterval: withDefault(
    timerDuration('<time>', 'time between two status reports', { minMs: 100 }),
    1_000,
  ),
});

export const untilStdinEnds = flag(
  'exit when standard input closes, so that this process does not outlive its parent',
);

/** Settings of commands that run until they are stopped. */
export const serviceSettings = {
  leaveLimit: withDefault(timerDuration('<seconds>', 'graceful shutdown timeout', { minMs: 0 }), 10_000),
  untilStdinEnds,
};

/** Removes undefined members, for options that can be missing but not undefined. */
export function given<T extends object>(
  options: T,
): { readonly [Name in keyof T]?: Exclude<T[Name], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as {
    readonly [Name in keyof T]?: Exclude<T[Name], undefined>;
  };
}
