#!/bin/sh
# A client for one register, which reads an operation a line and prints the response. Fill in the two functions.
hosts=$1 port=$2

# Stores the number $1 at $host and $port. Must succeed only if the server has acknowledged the write.
put() {
    echo "$0: fill in put() and get()" >&2; exit 1
}

# Prints the stored number, or nothing if there is none. Must fail if the server does not respond.
get() {
    false
}

# The hosts take turns, so a node that is down stops no client.
while read -r operation value; do
    host=${hosts%%,*}
    [ "$host" = "$hosts" ] || hosts=${hosts#*,},$host
    if [ "$operation" = write ]; then
        put "$value" < /dev/null >&2 && echo ok || echo unknown
    else
        value=$(get < /dev/null) || value='no answer'
        case $value in
            '') echo 'ok null' ;;
            *[!0-9]*) printf '%s\n' "$value" >&2; echo unknown ;;
            *) echo "ok $value" ;;
        esac
    fi
done
