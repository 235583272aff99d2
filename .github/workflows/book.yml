name: book

# Publishes the manual on GitHub Pages. Choose "GitHub Actions" as the source in the settings of the repository first.
on:
  workflow_dispatch:

permissions:
  contents: read

concurrency: book

jobs:
  build:
    runs-on: ubuntu-latest
    container: rust:bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: bash .ci/slow book
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/book

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
