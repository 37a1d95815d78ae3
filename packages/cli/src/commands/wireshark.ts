import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { CommandError, ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { flag, text } from '../settings/setting.ts';

const profile = 'RSerPool';

/** `rserpool wireshark`: writes the profile for Wireshark, and says how to use it. */
export const wiresharkCommand = defineCommand({
  name: 'wireshark',
  summary: 'set up Wireshark and tshark to show a pool, with filter buttons and colours',
  arguments: [],
  settings: {
    install: flag("write the profile and its plugin into Wireshark's personal configuration"),
    folder: text('<folder>', 'write them into this folder instead'),
    force: flag('replace files of the profile that are there, with your changes to them'),
  },
  logLevel: 'warn',
  examples: [
    ['wireshark --install', `add the profile ${profile}; then run: wireshark -C ${profile}`],
    ['wireshark --folder shark', 'leave the personal configuration alone'],
  ],
  notes: ['The plugin needs a Wireshark with Lua, and does nothing in other profiles.'],
  run({ output }, { install, folder, force }) {
    if (folder === '') throw new CommandError(ExitCode.usage, '--folder: expected the name of a folder');
    const personal = personalFolder();
    const target = folder === undefined ? personal : resolve(folder);
    if (install || folder !== undefined) {
      const kept = writeProfile(target, force);
      output.line(`The profile ${profile} and its plugin are in ${target}`);
      if (kept.length > 0) output.line(`Kept your ${kept.join(', ')}; --force replaces them.`);
    } else {
      output.line(`Add the profile ${profile} and its plugin to ${target}`);
      output.line('\n  rserpool wireshark --install');
    }
    output.line('\nThen open a capture, or make one:\n');
    if (target !== personal) output.line(`  ${setVariable('WIRESHARK_CONFIG_DIR', target)}`);
    output.line(`  wireshark -C ${profile} capture.pcapng`);
    output.line(`  tshark -C ${profile} -r capture.pcapng -Y "asap || enrp"`);
    output.line(`  wireshark -C ${profile} -k -i ${loopback}`);
    return Promise.resolve(ExitCode.ok);
  },
});

const isWindows = process.platform === 'win32';
const loopback = isWindows ? String.raw`\Device\NPF_Loopback` : process.platform === 'linux' ? 'lo' : 'lo0';

/**
 * Wireshark saves the user's settings into the profile, so its files are kept. The plugin is always renewed.
 * @returns the names of those that are not ours
 */
function writeProfile(target: string, force: boolean): string[] {
  const source = join(dirname(createRequire(import.meta.url).resolve('#package.json')), 'wireshark');
  const kept = [];
  try {
    for (const folder of ['plugins', join('profiles', profile)]) {
      mkdirSync(join(target, folder), { recursive: true });
      for (const name of readdirSync(join(source, folder))) {
        const [file, content] = [join(target, folder, name), readFileSync(join(source, folder, name))];
        if (folder === 'plugins' || force || !existsSync(file)) writeFileSync(file, content);
        else if (!content.equals(readFileSync(file))) kept.push(name);
      }
    }
  } catch (cause) {
    const reason = messageOf(cause);
    throw new CommandError(ExitCode.failure, `cannot write the profile: ${reason}`, { cause });
  }
  return kept;
}

/** As Wireshark finds it (User's Guide, "Configuration File and Plugin Folders"). */
function personalFolder(): string {
  const { WIRESHARK_CONFIG_DIR, APPDATA, XDG_CONFIG_HOME } = process.env;
  if (WIRESHARK_CONFIG_DIR) return resolve(WIRESHARK_CONFIG_DIR);
  if (isWindows) return join(APPDATA ?? join(homedir(), 'AppData', 'Roaming'), 'Wireshark');
  const configuration = XDG_CONFIG_HOME ?? '';
  const current = join(configuration === '' ? join(homedir(), '.config') : configuration, 'wireshark');
  const legacy = join(homedir(), '.wireshark');
  return !existsSync(current) && existsSync(legacy) ? legacy : current;
}

/** For PowerShell on Windows, else for sh. */
function setVariable(name: string, value: string): string {
  if (isWindows) return `$env:${name} = '${value.replaceAll("'", "''")}'`;
  return `export ${name}='${value.replaceAll("'", String.raw`'\''`)}'`;
}
