name: ci

on:
  # A push to the branch of a pull request would run all checks a second time.
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "47 1 * * *"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  # A pull request gets fixed seeds, so that it does not turn red by an older bug. Each other run gets fresh ones, and keeps them when it is run again.
  SIM_BASE: ${{ github.event_name == 'pull_request' && 1 || github.run_id }}

jobs:
  # Each script lists its own stages, so a new one cannot be forgotten here.
  stages:
    runs-on: ubuntu-latest
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: |
          scripts=(.ci/run)
          [ "$GITHUB_EVENT_NAME" = pull_request ] || scripts+=(.ci/slow)
          jobs=$(grep -H '^stages=' "${scripts[@]}" | jq -cnR '[inputs | capture("/(?<script>.*):stages=[(](?<all>.*)[)]")
            | { script, stage: (.all | split(" ")[]) } | select(.stage != "build")]')
          echo "jobs=$jobs" >> "$GITHUB_OUTPUT"

  checks:
    name: ${{ matrix.script }} ${{ matrix.stage }}
    needs: stages
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.stages.outputs.jobs) }}
    runs-on: ubuntu-latest
    # `.ci/slow` takes its servers from the machine's mirror of Debian.
    container: ${{ matrix.script == 'slow' && 'rust:bookworm' || '' }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          # `.ci/slow upgrade` builds the releases.
          fetch-depth: 0
      # In a container, another user owns the checkout, and git would refuse it.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The oldest toolchain that is promised to work; its version stands in Cargo.toml alone.
      - name: Install the toolchain of rust-version
        run: |
          version="$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)"
          rustup toolchain install "$version" --profile minimal --component clippy --component rustfmt
          rustup default "$version"
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.script }}-${{ matrix.stage }}
      - run: bash .ci/${{ matrix.script }} ${{ matrix.stage }}
      # A check() writes its failing cases there where `CI` is set, and the scripts have their campaigns do so too.
      - name: Keep the cases that failed
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: cases-${{ matrix.script }}-${{ matrix.stage }}
          path: target/sim
          if-no-files-found: ignore

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        include:
          - system: macos-latest
            packages: --workspace --exclude xtask
          # The packages `tests` and `systems` paste printed commands into a POSIX shell.
          - system: windows-latest
            packages: --workspace --exclude xtask --exclude tests --exclude systems
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
      - run: cargo test --locked ${{ matrix.packages }}
