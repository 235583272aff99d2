name: Squall
description: Install Squall, run a campaign or `squall test`, write the summary, and keep the cases.

inputs:
  command:
    description: "`fuzz` or `test`."
    default: fuzz
  arguments:
    description: The rest of the command line. Quotes group words, and nothing is expanded.
    default: app.toml --quick
  base:
    description: Selects the seeds. A pull request gets the same ones each time, so that an old bug does not surprise it.
    default: ${{ github.event_name == 'pull_request' && 1 || github.run_id }}
  working-directory:
    description: The directory in which Squall runs.
    default: .
  wheel:
    description: The path or the URL of a wheel of Squall. Without it, the action builds its own sources once, which needs Rust.
    default: ""
  artifact:
    description: The name of the artifact with the cases. Each job of a matrix needs its own.
    default: squall-cases

runs:
  using: composite
  steps:
    - id: sources
      if: inputs.wheel == ''
      shell: bash
      run: '"$GITHUB_ACTION_PATH/.github/action" key'
    - id: cache
      if: inputs.wheel == ''
      uses: actions/cache/restore@v5
      with:
        path: ${{ runner.temp }}/squall
        key: ${{ steps.sources.outputs.key }}
    - shell: bash
      env:
        WHEEL: ${{ inputs.wheel }}
      run: '"$GITHUB_ACTION_PATH/.github/action" install'
    # `actions/cache` would save only after a green job.
    - if: inputs.wheel == '' && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v5
      with:
        path: ${{ runner.temp }}/squall
        key: ${{ steps.sources.outputs.key }}
    - shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        COMMAND: ${{ inputs.command }}
        ARGUMENTS: ${{ inputs.arguments }}
        BASE: ${{ inputs.base }}
      run: '"$GITHUB_ACTION_PATH/.github/action" run'
    - if: always()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/squall-cases
        if-no-files-found: ignore
