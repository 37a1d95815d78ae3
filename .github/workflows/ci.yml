name: CI

on:
  push:
    branches: [main]
  workflow_call: # release.yml runs these checks for a tag
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: '17 2 * * *'

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: .ci/${{ matrix.script }} on Debian
    strategy:
      fail-fast: false
      matrix:
        # Two jobs share the gate. The long checks run each night, on request, and for a release's tag. The random search runs only at night,
        # but a tag also gets its step with the old tests of 0.1 and 0.2.
        script: ${{ fromJSON(github.event_name == 'schedule' && '["run --part=system", "run --part=other", "long", "search"]' || github.ref_type == 'tag' && '["run --part=system", "run --part=other", "long", "search peers install old-tests:early"]' || github.event_name == 'workflow_dispatch' && '["run --part=system", "run --part=other", "long"]' || '["run --part=system", "run --part=other"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.script == 'search' && 300 || matrix.script == 'long' && 200 || 40 }}
    # .ci/packages names packages of Debian 12. The tests need root, and privileges for network namespaces and mounts.
    # --init reaps the processes that they kill, which would otherwise still seem to run.
    container:
      image: debian:12
      options: --privileged --init --shm-size 1g --sysctl net.ipv6.conf.all.disable_ipv6=0
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git and the usual tools
        run: |
          apt-get -qq update
          apt-get -qq install --no-install-recommends ca-certificates git perl procps xz-utils zstd
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # earlier releases are built from their commits
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Own the home folder, or Firefox refuses to start as root
        run: chown root "$HOME"
      - name: Keep downloaded Debian packages, which the image would delete
        run: rm -f /etc/apt/apt.conf.d/docker-clean
      - name: Cache Debian's packages
        uses: actions/cache@v5
        with:
          path: /var/cache/apt/archives/*.deb
          key: debian-12-${{ hashFiles('.ci/packages/*.txt') }}
      - name: Cache npm's packages, the built releases and the tools' results
        uses: actions/cache@v5
        with:
          path: |
            ~/.npm
            ~/.cache/rserpool
          key: tools-${{ matrix.script }}-${{ hashFiles('package-lock.json', 'packages/testkit/src/releases.ts') }}
          restore-keys: tools-${{ matrix.script }}-
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - name: Keep this Node for the system tests
        run: echo "NODE_DEPLOYED=$(command -v node)" >>"$GITHUB_ENV"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Keep this Node for the tests on the newest Node
        run: echo "NODE_LTS=$(command -v node)" >>"$GITHUB_ENV"
      - uses: actions/setup-node@v5
        with:
          node-version: 20
          package-manager-cache: false
      # GitHub sets CI=true, so this installs the packages of .ci/packages. Its runners have cgroup v2, so the cluster counts as skipped.
      - run: bash .ci/${{ matrix.script }}

  others:
    name: npm test and npm start on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        working-directory: é x # home folders have accents and spaces
    steps:
      - uses: actions/checkout@v5
        with:
          path: é x
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
          cache: npm
          cache-dependency-path: é x/package-lock.json
      - run: npm test
      - run: npm start -- --duration 20
        shell: bash # PowerShell can swallow the `--`
