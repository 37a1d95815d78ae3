// TEST_RUNTIME is a command to use in place of Node; only its case runs then.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { OpensslSite } from './openssl-site.ts';

const program = join(import.meta.dirname, 'peer.mjs');
const libraryIn = (root: string): string => join(root, 'packages/rserpool/dist/rpc/index.js');
const library = libraryIn(join(import.meta.dirname, '../../..'));
const runtime = process.env['TEST_RUNTIME'];
const commands = {
  'this Node': [process.execPath, program, library],
  'another runtime': [...(runtime?.split(' ') ?? []), program, library],
  'the last release': [process.execPath, program, libraryIn((await builtRelease(lastRelease)).root)],
};
const rules = `dns registrar.shop.svc registrar
uri spiffe://example.org/sa/server serve shop
uri spiffe://example.org/sa/* use shop
`;

type Pair = readonly [keyof typeof commands, keyof typeof commands];
const pairs: Pair[] =
  runtime === undefined
    ? [
        ['this Node', 'this Node'],
        ['this Node', 'the last release'],
        ['the last release', 'this Node'],
      ]
    : [['another runtime', 'another runtime']];

test.skipIf(lacks(missingProgram('openssl'))).for(pairs)(
  'a new root under load cuts off only the old one: server on %s, others on %s',
  async ([atServer, atOthers]) => {
    const site = new OpensslSite();
    const [old, fresh] = [site.authority('old'), site.authority('new')];
    const both = old.root + fresh.root;
    const start = async (name: string, registrar = '') => {
      const kind = name === 'server' ? atServer : atOthers;
      const names = `subjectAltName=DNS:${name}.shop.svc,URI:spiffe://example.org/sa/${name}`;
      const first = site.certify(`/CN=${name}`, names, old.issuer);
      const link = name === 'stale' ? site.falseLink('old', 'new') : '';
      const folder = site.credential(
        name,
        { ...first, cert: first.cert + link },
        name === 'stale' ? both : old.root,
        rules,
      );
      const [command = '', ...words] = commands[kind];
      const child = spawn(command, [...words, name, folder, registrar]);
      onTestFinished(() => void child.kill('SIGKILL'));
      const peer = {
        name,
        child,
        first,
        second: site.certify(`/CN=${name}`, names, fresh.issuer),
        output: '',
      };
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (data) => (peer.output += String(data)));
      await until(() => expect(peer.output).toMatch(/^running.*\n/m));
      return peer;
    };
    const registrar = await start('registrar');
    const address = /running (.+)/.exec(registrar.output)?.[1];
    const server = await start('server', address);
    const client = await start('client', address);
    let reloads = 0;
    const change = async (certificate: 'first' | 'second', ca: string): Promise<void> => {
      reloads++;
      for (const peer of [client, registrar, server]) {
        site.credential(peer.name, peer[certificate], ca, `${rules}newcomer use shop\n`);
        await until(() => expect(peer.output.match(/files reloaded/g), peer.output).toHaveLength(reloads));
      }
    };

    await change('first', old.root); // only a new rule
    await change('first', both);
    const stale = await start('stale', address);
    await change('second', both);
    expect(stale.output).not.toContain('result');
    await change('second', fresh.root);
    await until(() => expect(server.output).toContain("the authority of 'stale' is no longer trusted"));
    await until(() => expect(stale.output).toMatch(/result: .*Error/));

    client.child.stdin.end();
    await until(() => expect(client.output).toContain('result'));
    expect(client.output).toContain('result: whole');
    if (runtime?.includes('deno') === true) return; // it connects again
    expect(client.output).not.toMatch(/failover|association/);
    expect(registrar.output + server.output + client.output).not.toMatch(/authority of '(?!stale)/);
  },
);
