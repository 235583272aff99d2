      # Cargo has the sources of Squall that Cargo.lock names. A crate of this name in the registry could be anybody's.
      - name: Install cargo squall
        run: |
          manifest=$(cargo metadata --all-features --format-version 1 |
            jq -er 'first(.packages[] | select(.name == "squall-campaign")).manifest_path')
          cargo install --locked --path "${manifest%/*}/../cargo-squall" --target-dir target/cargo-squall
