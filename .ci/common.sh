# The shared parts of `run` and `slow`. A script defines a function `stage_NAME` for each stage, and ends with `run_stages`.
set -euo pipefail
cd "$(dirname "$0")/.."

out=target/sim/ci
mkdir -p "$out"
lab=(--locked --manifest-path crates/lab/Cargo.toml --target-dir target)

# Nothing in the lab is built twice. Our own packages keep their settings, so these scripts share a developer's build.
export CARGO_PROFILE_DEV_INCREMENTAL=false

# Histories that other projects have recorded. The tests also make their own.
if [ -d ../shared/data/histories ]; then
    SQUALL_HISTORIES=$(cd ../shared/data/histories && pwd)
    export SQUALL_HISTORIES
fi

# Our reader resolves a link in the path of a mount, and `docker-compose config` does not.
if [ -d ../shared/data/compose ]; then
    SQUALL_COMPOSE_FILES=$(cd ../shared/data/compose && pwd -P)
    export SQUALL_COMPOSE_FILES
fi

step() { printf '\n== %s  (at %s s)\n' "$*" "$SECONDS"; "$@"; }
fail() { printf 'ci: %s\n' "$*" >&2; exit 1; }

# Runs a command that must end with this exit code; its output goes to a file as well.
must_exit() {
    local expected=$1 output=$2 code=0
    shift 2
    printf '\n== %s  (must exit %s)\n' "$*" "$expected"
    "$@" > "$output" 2>&1 || code=$?
    cat "$output"
    [ "$code" = "$expected" ] || fail "expected exit $expected, received $code"
}

# Compares the last 15 lines of a campaign with a file in `tests/outputs`, which `UPDATE_OUTPUTS=1` writes. Numbers depend on the machine's programs.
ends_as() {
    local snapshot=tests/outputs/$1.txt output=$2
    ending() { grep -v '^sim: after ' "$output" | tail -n 15 | sed -E "s|$PWD/||g"'; s/(SIM_TODAY=)[^ ]*/\1#/; s/\b(0x)?[0-9a-f-]{16,}\b/#/g; s/\b[0-9][0-9.]*( k)?/#/g'; }
    [ -z "${UPDATE_OUTPUTS:-}" ] || ending > "$snapshot"
    diff "$snapshot" <(ending) || fail "$output does not end as $snapshot"
}

# The results of a campaign that do not depend on the machine: digest, events and counts, without jobs and time.
came_to() { grep -v -e '"wall_ns"' -e '"jobs"' "$1"; }

same() { diff <(came_to "$1") <(came_to "$2") || fail "$1 and $2 differ"; }

# Neither the number of threads nor the choice among these aliases of cargo changes the result of a campaign.
agree_on_any_jobs() {
    local alias jobs
    for alias in "$@"; do
        for jobs in 1 2; do
            step cargo "$alias" fuzz raft --seeds 300 --base 7 --out "$out/cases" --jobs "$jobs" --json "$out/$alias-$jobs.json"
            same "$out/$1-1.json" "$out/$alias-$jobs.json"
        done
    done
}

# Runs all scenarios with a program, and compares their digests with the record.
has_recorded_digests() {
    step "$@" fuzz '*' --seeds 200 --base 7 --out "$out/cases" --json "$out/digests.json"
    awk -F '"' '$1 == "      " && $2 == "name" { name = $4 } $2 == "digest" { print name, $4 }' "$out/digests.json" > "$out/digests.txt"
    diff .ci/digests.txt "$out/digests.txt" ||
        fail "digests have changed. If they must, name the change in CHANGELOG.md, and copy $out/digests.txt to .ci"
}

# Sets `cpu` to the seconds of CPU time of all finished commands. In a subshell, `times` would count from 0.
read_cpu() {
    times > "$out/times.$$"
    cpu=$(awk -F '[m ]' 'NR == 2 { printf "%d", $1 * 60 + $2 + $3 * 60 + $4 }' "$out/times.$$")
    rm "$out/times.$$"
}

# Runs the stages in the arguments, or all of `stages`, and prints their times.
run_stages() {
    local name began cpu cpu_before times=()
    for name in "$@"; do
        [[ " ${stages[*]} " = *" $name "* ]] || { echo "ci: expected one of ${stages[*]}; received \`$name\`" >&2; exit 64; }
    done
    [ "$#" -gt 0 ] || set -- "${stages[@]}"
    read_cpu
    for name in "$@"; do
        began=$SECONDS cpu_before=$cpu
        "stage_$name"
        read_cpu
        times+=("$name" "$((SECONDS - began))" "$((cpu - cpu_before))")
    done
    printf '\n%-14s %7s %7s\n' stage wall CPU
    printf '%-14s %5s s %5s s\n' "${times[@]}" total "$SECONDS" "$cpu"
}
