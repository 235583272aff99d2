#!/bin/sh
# A failed statement leaves requests of Kanboard half done. Use a new instance, because this script changes its database.
# Usage: kanboard-half-done.sh URL ARGUMENTS_OF_MARIADB... Needs curl, and the default login admin:admin.
set -eu
url=$1 && shift
options=$*

# shellcheck disable=SC2086 # these are several arguments
sql() { mariadb $options -t -e "$1"; }
call() {
    curl -s -u admin:admin -w " (status %{http_code} for $1)\n" "$url/jsonrpc.php" \
        -d "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":$2}"
}
# Calls a method while each insert into a table fails.
call_failing() {
    sql "CREATE TRIGGER fail BEFORE INSERT ON $1 FOR EACH ROW SIGNAL SQLSTATE '45000'"
    call "$2" "$3"
    sql 'DROP TRIGGER fail'
}

call createProject '{"name":"project"}'
call_failing task_has_tags createTask '{"project_id":1,"title":"task","tags":["urgent"]}'
call_failing transitions moveTaskPosition '{"project_id":1,"task_id":1,"column_id":2,"position":1,"swimlane_id":1}'
sql 'SELECT title, column_id, (SELECT count(*) FROM task_has_tags) tags, (SELECT count(*) FROM transitions) transitions FROM tasks'
