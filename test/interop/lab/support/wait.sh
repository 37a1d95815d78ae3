# Functions for scenarios in bash: source test/interop/lab/support/wait.sh

# until_true SECONDS COMMAND...: repeats the command until it succeeds, and fails with a message after the time limit
until_true() {
  local deadline=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || {
      echo "timeout while waiting for: $*"
      return 1
    }
    sleep 0.2
  done
}

# requires PROGRAM PACKAGE: skips the scenario if the program is missing
requires() {
  command -v "$1" >/dev/null && return
  echo "$1 is not installed (package $2)"
  exit 77
}

# sctp_counter NAME: prints a counter of /proc/net/sctp/snmp, such as SctpPassiveEstabs
sctp_counter() { awk -v name="$1" '$1 == name {print $2}' /proc/net/sctp/snmp; }
