# `@PROGRAM@ campaign github` wrote this file.
name: campaign

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      night:
        description: The range of seeds, to run an earlier night again
        required: false

permissions:
  contents: read

# Each night continues the report of the last one.
concurrency: campaign

env:
  NIGHT: ${{ inputs.night || github.run_number }}

jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: Swatinem/rust-cache@v2
@INSTALL@
      # An artifact would lose the permission to execute.
      - run: |
          @PROGRAM@ campaign scripts @ARGUMENTS@@COVERAGE@ --shards @SHARDS@
          tar -cf bundle.tar @BUNDLE@
      - uses: actions/upload-artifact@v7
        with:
          name: bundle
          path: bundle.tar
          overwrite: true
          retention-days: 7

  shard:
    needs: build
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        number: [@NUMBERS@]
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: bundle
      - run: tar -xf bundle.tar
      # A sweep begins with the faults that the last night has left.
      - uses: actions/cache/restore@v5
        with:
          path: @BUNDLE@/nights/last.json
          key: campaign-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: campaign-
      # The second attempt is for a killed process. After a lost runner, choose "Re-run failed jobs".
      - run: |
          @BUNDLE@/shard "$NIGHT" ${{ matrix.number }} || @BUNDLE@/shard "$NIGHT" ${{ matrix.number }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: shard-${{ matrix.number }}
          path: @BUNDLE@/nights
          overwrite: true
          retention-days: 7

  merge:
    needs: [build, shard]
    # The merge names lost shards.
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: bundle
      - run: tar -xf bundle.tar
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          path: @BUNDLE@/nights
          merge-multiple: true
      - uses: actions/cache/restore@v5
        with:
          path: @BUNDLE@/nights/last.json
          key: campaign-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: campaign-
      - run: @BUNDLE@/merge "$NIGHT"
      - run: cat "@BUNDLE@/nights/$NIGHT/report.md" >> "$GITHUB_STEP_SUMMARY"
        if: ${{ !cancelled() }}
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() }}
        with:
          path: @BUNDLE@/nights/last.json
          key: campaign-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: report
          path: |
            @BUNDLE@/nights
            @BUNDLE@/sim-seeds
            @BUNDLE@/shard
            @BUNDLE@/common.sh
          overwrite: true
      - name: Explain the replay
        if: failure()
        run: |
          echo "To replay, first run this in your checkout: \`d=\$(mktemp -d) && gh run download $GITHUB_RUN_ID --name report --dir \$d && cp -R \$d/. @BUNDLE@\`" >> "$GITHUB_STEP_SUMMARY"
