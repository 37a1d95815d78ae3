// Gives the program's namespace an address beside loopback. It leads nowhere.
import { execFileSync } from 'node:child_process';

execFileSync('ip', 'link add eth0 up type veth peer name eth1'.split(' '));
execFileSync('ip', 'link set eth1 up'.split(' '));
execFileSync('ip', 'address add 10.9.0.1/24 dev eth0'.split(' '));
