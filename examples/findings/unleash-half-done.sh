#!/bin/sh
# A failed statement leaves requests of Unleash half done. Use a new instance, because this script changes its database.
# Usage: unleash-half-done.sh URL TOKEN DATABASE_URL, with a personal access token of an administrator. Needs curl, jq and psql.
set -eu
url=$1 token=$2 database=$3
flags=projects/default/features development=environments/development

sql() { psql -qAt "$database" -c "$1"; }
get() { curl -s -H "Authorization: $token" "$url/api/admin/$1"; }
# Sends a request with a method, a path and a body, and prints the status.
send() {
    curl -s -o /dev/null -w "  $1 $2: %{http_code}\n" -X "$1" -H "Authorization: $token" \
        -H 'Content-Type: application/json' -d "${3:-}" "$url/api/admin/$2"
}
# Sends a request while each insert and update in a table fails.
send_failing() {
    table=$1 && shift
    sql "ALTER TABLE $table ADD CONSTRAINT fail CHECK (false) NOT VALID"
    send "$@"
    sql "ALTER TABLE $table DROP CONSTRAINT fail"
}
# Sends a request while each use of a table fails.
send_without() {
    table=$1 && shift
    sql "ALTER TABLE $table RENAME TO away"
    send "$@"
    sql "ALTER TABLE away RENAME TO $table"
}
show() { get "$flags/$1/$development" | jq -r '"  enabled: \(.enabled), strategies: \(.strategies | length)"'; }

echo "1. A new flag cannot be turned on."
send_failing feature_environments POST $flags '{"name":"a"}'
send POST $flags '{"name":"a"}'
send POST $flags/a/$development/on

echo "2. A clone has no strategies."
send POST $flags '{"name":"b"}'
send POST $flags/b/$development/on
show b
send_failing feature_strategies POST $flags/b/clone '{"name":"c"}'
show c

echo "3. A repeated request adds a strategy twice."
send_without segments POST $flags/c/$development/strategies '{"name":"default"}'
send POST $flags/c/$development/strategies '{"name":"default"}'
show c

echo "4. A flag stays on without a strategy."
send_failing feature_environments DELETE "$flags/b/$development/strategies/$(get $flags/b/$development/strategies | jq -r '.[0].id')"
show b

echo "5. A database error gives 404."
send_without features GET $flags/b

echo "6. A database error gives 401."
send GET projects
send_without personal_access_tokens GET projects
