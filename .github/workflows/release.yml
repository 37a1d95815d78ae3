name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check the repository's address and the versions
        run: node scripts/check-release.js "$GITHUB_REF_NAME" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Check that the repository is public
        if: github.event.repository.private
        run: echo '::error::npm accepts provenance only from a public repository.' && exit 1
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm run pack
      - uses: actions/upload-artifact@v6
        with:
          name: tarballs
          path: dist/npm/*.tgz
          if-no-files-found: error

  audit:
    needs: pack
    uses: ./.github/workflows/audit.yml

  ci:
    needs: pack
    uses: ./.github/workflows/ci.yml

  # A skipped job does not stop the release, so the run's summary says what was not checked.
  unchecked-cluster:
    if: ${{ !vars.CLUSTER_RUNNER }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - run: echo '::warning title=The cluster was skipped::This run does not check deploy/. Run ".ci/long --part=cluster" on a host with cgroup v1.'

  # Only this job has access to npm, and it runs no code of the repository or its dependencies.
  # A staged package stays private until a maintainer approves it with a second factor.
  stage:
    needs: [audit, ci]
    strategy:
      max-parallel: 1
      matrix:
        package: [rserpool, rserpool-sctp, rserpool-opentelemetry]
    runs-on: ubuntu-24.04 # provenance needs a runner that GitHub hosts
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write # for provenance and trusted publishing
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: tarballs
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Stage with provenance
        env:
          PACKAGE: ${{ matrix.package }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }} # needed only until the package has a trusted publisher
        run: |
          registry=$(npm config get registry)
          if [ -n "$NPM_TOKEN" ]; then npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"; fi
          if [[ $GITHUB_REF_NAME == *-* ]]; then dist_tag=next; else dist_tag=latest; fi
          npm stage publish "./$PACKAGE-${GITHUB_REF_NAME#v}.tgz" --provenance --access public --tag "$dist_tag"
          echo "::notice title=$PACKAGE awaits approval::Find it with 'npm stage list', and publish it with 'npm stage approve ID'."
