import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Subprocess } from '@rserpool/runtime/subprocess';

function message(lines: readonly string[], hasAudio: boolean): string {
  const description = ['v=0', 'o=- 1 1 IN IP4 [local_ip]', 's=-', 'c=IN IP4 [local_ip]', 't=0 0'];
  const body = hasAudio ? [...description, 'm=audio 6000 RTP/AVP 0'] : [];
  const type = hasAudio ? ['Content-Type: application/sdp'] : [];
  return `<![CDATA[\n${[...lines, ...type, 'Content-Length: [len]', '', ...body, ''].join('\n')}\n]]>`;
}

function request(method: 'INVITE' | 'ACK' | 'BYE', hasAudio = false): string {
  const isFirst = method === 'INVITE';
  const lines = [
    `${method} ${isFirst ? 'sip:all@[remote_ip]:[remote_port]' : '[next_url]'} SIP/2.0`,
    'Via: SIP/2.0/UDP [local_ip]:[local_port];branch=[branch]',
    'From: <sip:caller@[local_ip]:[local_port]>;tag=[call_number]',
    'To: <sip:all@[remote_ip]:[remote_port]>[peer_tag_param]',
    'Call-ID: [call_id]',
    `CSeq: ${method === 'BYE' ? 2 : 1} ${method}`,
    'Contact: <sip:caller@[local_ip]:[local_port]>',
    'Max-Forwards: 70',
    ...(isFirst ? [] : ['[routes]']),
  ];
  return `<send${method === 'ACK' ? '' : ' retrans="500"'}>${message(lines, hasAudio)}</send>`;
}

function accept(method: 'INVITE' | 'BYE' | 'REGISTER', hasAudio = false): string {
  const lines = [
    'SIP/2.0 200 OK',
    ...['[last_Via:]', '[last_Record-Route:]', '[last_From:]'],
    `[last_To:]${method === 'BYE' ? '' : ';tag=[call_number]'}`,
    ...['[last_Call-ID:]', '[last_CSeq:]', 'Contact: <sip:[local_ip]:[local_port]>'],
  ];
  return `<send${method === 'INVITE' ? ' retrans="500"' : ''}>${message(lines, hasAudio)}</send>`;
}

/** Of a phone behind NAT, which gets keep-alives from then on. */
const register = [
  'REGISTER sip:[remote_ip] SIP/2.0',
  'Via: SIP/2.0/UDP 192.168.1.2;branch=[branch]',
  'From: <sip:[call_number]@[remote_ip]>;tag=[call_number]',
  'To: <sip:[call_number]@[remote_ip]>',
  'Call-ID: [call_id]',
  'CSeq: 1 REGISTER',
  'Contact: <sip:[call_number]@192.168.1.2>',
  'Max-Forwards: 70',
];

/** Fails a call whose SDP still has the server's port, since nobody would relay its audio. */
const relayCheck =
  '<action><ereg regexp="m=audio [0-9]{5} " search_in="body" check_it="true" assign_to="port"/><log message="[$port]"/></action>';

/** Unlike those of sipp itself, these follow Record-Route, so that all requests of a call go through the proxy. */
const scenarios = {
  caller: (hasAudio: boolean): string => `
    ${request('INVITE', hasAudio)}
    <recv response="100" optional="true"/>
    <recv response="200" rrs="true">${hasAudio ? relayCheck : ''}</recv>
    ${request('ACK')}
    <pause milliseconds="200"/>
    ${request('BYE')}
    <recv response="200"/>`,
  phone: (): string => `
    <send retrans="500">${message(register, false)}</send>
    <recv response="200"/>`,
  server: (hasAudio: boolean): string => `
    <recv request="REGISTER" optional="true" next="register"/>
    <recv request="INVITE"/>
    ${accept('INVITE', hasAudio)}
    <recv request="ACK"/>
    <recv request="BYE"/>
    ${accept('BYE')}
    <nop next="end"/>
    <label id="register"/>
    ${accept('REGISTER')}
    <label id="end"/>
    <timewait milliseconds="4000"/>`, // its answer may be lost, and is sent again then
};

/** @returns its file */
function writeScenario(role: keyof typeof scenarios, hasAudio: boolean, directory: string): string {
  const file = join(directory, `${role}.xml`);
  const elements = scenarios[role](hasAudio);
  writeFileSync(file, `<?xml version="1.0"?>\n<scenario name="${role}">${elements}</scenario>`);
  return file;
}

function startSipp(scenario: string, options: readonly (string | number)[]): Subprocess {
  const args = ['-sf', scenario, '-i', '127.0.0.1', '-nostdin', ...options];
  return new Subprocess(['sipp', ...args.map(String)], {
    cwd: dirname(scenario),
    stdout: 'ignore',
    stderr: 'ignore',
  });
}

/** Servers that accept every call. @returns ends them */
export function startServers(ports: readonly number[], hasAudio: boolean, directory: string): () => void {
  const scenario = writeScenario('server', hasAudio, directory);
  const servers = ports.map((port) => startSipp(scenario, ['-p', port]));
  return () => servers.forEach((server) => server.kill('SIGKILL'));
}

/** Registers phones, which then go on as if each registered every ten minutes. @returns ends that */
export async function startPhones(count: number, proxyPort: number, directory: string): Promise<() => void> {
  const scenario = writeScenario('phone', false, directory);
  const options = [`127.0.0.1:${proxyPort}`, '-m', count];
  const { code } = await startSipp(scenario, [...options, '-r', 5_000, '-l', 200, '-timeout', 600]).ended;
  if (code !== 0) throw new Error(`sipp says that registrations failed: exit code ${code}`);
  const phones = startSipp(scenario, [...options, '-r', Math.ceil(count / 600)]);
  return () => phones.kill('SIGKILL');
}

/** @throws Error if one of the calls fails */
export async function makeCalls(
  callsPerSecond: number,
  seconds: number,
  proxyPort: number,
  hasAudio: boolean,
  directory: string,
): Promise<void> {
  const scenario = writeScenario('caller', hasAudio, directory);
  const options = [
    `127.0.0.1:${proxyPort}`,
    '-r',
    callsPerSecond,
    '-m',
    callsPerSecond * seconds,
    '-timeout',
    60,
  ];
  const { code } = await startSipp(scenario, options).ended;
  if (code !== 0) throw new Error(`sipp says that calls through port ${proxyPort} failed: exit code ${code}`);
}
