name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    # Programs from here need glibc 2.34. Those from the runner itself would need a newer one.
    container: rust:bookworm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      # In a container, another user owns the checkout, and git would refuse it.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install --yes python3-venv
      - name: Build the files, and follow the tutorial with the wheel
        run: bash .ci/slow wheel
      - name: Compare the tag with the version
        run: test "$(target/release/squall -V)" = "squall ${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: target/dist

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --draft --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
