// The Scripting Service over kernel SCTP: RSPLIB's scriptingclient has its job done by our element, and rserpool run uses elements of both
// timeout: 240
import { equal, match } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { PoolUser } from 'rserpool';
import { killPrograms, Program, rserpool } from '../support/program.ts';
import { addAddress, RsplibProgram } from '../support/rsplib.ts';
import { ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const host = '10.1.1.1';
const registrar = `-registrar=${host}:3863`;
const ours = ['--transport', 'sctp-kernel', '--registrar', host];

before(async () => {
  addAddress(host);
  const addresses = [`-asap=${host}:3863`, `-enrp=${host}:9901`];
  new RsplibProgram(ourPlace, 'rspregistrar', ...addresses, '-enrpannounce=off');
  await until(() => readFileSync('/proc/net/sctp/eps', 'utf8').includes(' 3863 '));
  const element = new Program(rserpool('serve', 'scripting', ...ours, '--allow-unsigned', '--jobs', '2'));
  await until(() => element.output.includes('ready'));
});
after(killPrograms);

it("RSPLIB's scriptingclient has its job done by our element, with an environment", async () => {
  writeFileSync('ssrun', '#!/bin/sh\ncat greeting "$2" >result\ntar -cf "$1" result\n');
  writeFileSync('greeting', 'hello\n');
  writeFileSync('environment', 'from the environment\n');
  execFileSync('tar', ['-czf', 'job.tar.gz', 'ssrun', 'greeting']);
  const files = ['-input=job.tar.gz', '-environment=environment', '-output=result.tar'];
  const client = new RsplibProgram(ourPlace, 'scriptingclient', registrar, ...files);
  await until(() => client.output.includes('Download completed'));
  match(client.output, /Server lab \(rserpool\) is ready/);
  await until(() => client.output.includes('Terminated'));
  equal(execFileSync('tar', ['-xOf', 'result.tar']).toString(), 'hello\nfrom the environment\n');
});

it('rserpool run has its jobs done by our element and by one of RSPLIB, which is full most of the time', async () => {
  new RsplibProgram(ourPlace, 'rspserver', '-scripting', '-ssmaxthreads=1', registrar);
  const user = new PoolUser({ registrars: [`sctp://${host}`], transport: 'sctp-kernel' });
  await until(async () => (await user.resolve('ScriptingPool')).length === 2);
  await user.close();
  writeFileSync('notes', 'some text\n');
  const command = 'sleep 2; pwd; tr a-z A-Z <notes >notes{}';
  const files = ['--basefile', 'notes', '--return', 'notes{}', '--joblog', 'log'];
  const values = ['1', '2', '3', '4', '5', '6', '7', '8'];
  const run = new Program(rserpool('run', ...ours, ...files, command, ':::', ...values));
  await until(
    () => readFileSync('log', { encoding: 'utf8', flag: 'a+' }).split('\n').length === values.length + 2,
  );
  for (const value of values) equal(readFileSync(`notes${value}`, 'utf8'), 'SOME TEXT\n');
  await until(() => run.output.split('\n').length > values.length);
  match(run.output, /rspSS-Session/);
  match(run.output, /rserpool-[\w-]+\/job-/);
});
