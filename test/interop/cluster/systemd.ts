// systemd: the units of deploy/ on two machines, each with a registrar and a server.
import { equal, match } from 'node:assert/strict';
import { Calls } from './calls.ts';
import { ipv4Of, startMachine } from './machines.ts';
import type { Machine } from './machines.ts';
import { copyOfDeploy, fromManual, shell, step, until } from './steps.ts';

const ports = { 'rserpool-registrar': 9090, orders: 9091 };
const units = Object.keys(ports).join(' ');
const machines: Machine[] = [];

async function install(host: number, peer: number): Promise<Machine> {
  const machine = await startMachine(`host-${host}`, host, ['env', 'container=lab', '/lib/systemd/systemd']);
  machines.push(machine);
  const place = { ...machine, ...(await copyOfDeploy(machine.name)) };
  await shell(
    `sed -i '/^\\(asap\\|enrp\\):/s/0\\.1$/0.${host}/; /^peer:/s/0\\.2/0.${peer}/' registrar.yaml`,
    place,
  );
  await until('systemd has booted', () => shell('systemctl is-active multi-user.target', machine));
  await shell(fromManual('operations/deployment.md', 'systemctl enable'), place);
  return machine;
}

async function restartsOf(unit: string, machine: Machine): Promise<number> {
  return Number(await shell(`systemctl show --value --property NRestarts ${unit}`, machine));
}

export async function trySystemd(): Promise<void> {
  const [first, second] = await step('systemd: the units start', () =>
    Promise.all([install(1, 2), install(2, 1)]),
  );
  await step('systemd: the units are hardened', async () => {
    equal(
      await shell('systemd-analyze verify /etc/systemd/system/{orders,rserpool-*}.service 2>&1', first),
      '',
    );
    for (const unit of Object.keys(ports))
      match(
        await shell(`systemd-analyze security --offline=true ${unit}.service`, first),
        /exposure level .*: [01]\.\d OK/,
      );
  });

  const calls = new Calls(
    'systemd',
    `cd host-1; cp /lab/caller.mjs .; export RSERPOOL_REGISTRAR=${ipv4Of(1)},${ipv4Of(2)}
    RSERPOOL_CREDENTIAL=keys/client RSERPOOL_SCOPE=production exec node caller.mjs`,
  );
  await calls.goOn();
  await calls.survive('a restart returns when the unit is ready', async () => {
    for (const machine of machines)
      for (const [unit, port] of Object.entries(ports)) {
        equal(await restartsOf(unit, machine), 0);
        await shell(`systemctl restart ${unit}; curl --fail --silent 127.0.0.1:${port}/readyz`, machine);
      }
    await shell(`systemctl reload ${units}`, first);
  });
  await calls.survive('a registrar is started until its address comes', async () => {
    const address = `${ipv4Of(2)}/24 dev eth0`;
    await shell(`systemctl stop ${units}; ip address del ${address}`, second);
    await shell(`systemctl start --no-block ${units}`, second);
    await until(
      "it is past systemd's usual limit",
      async () => (await restartsOf('rserpool-registrar', second)) > 5,
    );
    await shell(`ip address add ${address}`, second);
    await until('both are ready', () =>
      shell(`for unit in ${units}; do systemctl is-active $unit; done`, second),
    );
  });
  calls.stop();
  for (const machine of machines) await shell(`systemctl stop ${units}`, machine);
}

export async function systemdLogs(): Promise<string> {
  const script = 'journalctl --no-pager --lines 25 --unit rserpool-registrar --unit orders';
  return (await Promise.all(machines.map((machine) => shell(script, machine)))).join('\n');
}
