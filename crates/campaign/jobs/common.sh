# The start of `shard` and `merge`. They set `bundle` and `night` first.

# Cargo sets this variable, and the program would look for the project there.
unset CARGO_MANIFEST_DIR
SIM_DIR=$(cd "$bundle" && pwd)/sim-seeds
export SIM_DIR
# All shards of a scenario with the date `today` need the same one.
export SIM_TODAY="${SIM_TODAY:-@TODAY@}"

results=$bundle/nights/$night
# Each program and campaign has a folder of its own, so a night never mixes the shards of two builds.
shards=$results/shards-$(cat "$bundle"/bin/* "$bundle/shard" | cksum | cut -d ' ' -f 1)
mkdir -p "$shards"
