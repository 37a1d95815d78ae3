# What `setup` and `run` share: where the cluster's programs are, and what it needs from this machine.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/rserpool-cluster
machine=$cache/machine # the root folder of every machine in the sandbox
controllers='blkio cpu cpuacct cpuset devices freezer memory pids systemd'

# CI shows only whether a job has failed, so there a skip would look like a pass.
lacks() {
  [ "${CI:-}" = true ] || { echo "cluster skipped: $1" && exit 0; }
  echo "cluster: cannot run here: $1" >&2
  exit 1
}

# Setups and runs take turns, since they share the cache and the cgroups.
lock_cache() {
  mkdir -p "$cache"
  exec 9>"$cache/lock"
  flock --nonblock 9 || { echo 'cluster: waiting for another setup or run to end' && flock 9; }
}

check_machine() {
  local name
  [ "$(uname -sm)" = 'Linux x86_64' ] || lacks "it runs on Linux x86-64, and this is $(uname -sm)"
  for name in $controllers; do
    [ -e "/sys/fs/cgroup/$name/tasks" ] || lacks "it needs cgroup v1, and /sys/fs/cgroup/$name is no such hierarchy"
  done
  [ -e /proc/sys/net/ipv6 ] || lacks 'the kernel has no IPv6'
  [ "$(id -u)" = 0 ] || lacks 'it needs root, to give the sandbox its user IDs and cgroups'
  grep -qsx VERSION_CODENAME=bookworm /etc/os-release || lacks 'it is made of the packages of Debian 12, and this is another system'
  [ -w /sys/fs/cgroup/pids ] || lacks 'the cgroups of this machine are read-only'
  for name in flock nsenter setpriv unshare; do command -v $name >/dev/null || lacks "$name (util-linux) is not installed"; done
  unshare --user --mount --net true 2>/dev/null || lacks 'the kernel allows no user namespaces'
}
