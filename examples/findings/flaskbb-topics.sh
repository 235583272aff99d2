#!/bin/sh
# Creates ten pairs of topics in forum 1 of a FlaskBB, the two of each pair at once.
# Usage: flaskbb-topics.sh URL USER PASSWORD. Needs curl.
set -eu
url=$1 jar=$(mktemp)
trap 'rm "$jar"' EXIT

token() { curl -s -b "$jar" -c "$jar" "$1" | sed -n 's/.*name="csrf_token"[^>]* value="\([^"]*\)".*/\1/p' | head -n 1; }
curl -s -o /dev/null -b "$jar" -c "$jar" -d "csrf_token=$(token "$url/auth/login")" -d "login=$2" --data-urlencode "password=$3" "$url/auth/login"
form="csrf_token=$(token "$url/1/topic/new")&title=title&content=text&submit=1"
for _ in $(seq 10); do
    for _ in 1 2; do curl -s -o /dev/null -w '%{http_code} ' -b "$jar" -d "$form" "$url/1/topic/new" & done
    wait
done
echo
