#!/bin/sh
# Demands each acknowledged number from the primary.
[ -e acknowledged ] || exit 0
until redis-cli -h "$1" < acknowledged > answers && [ "$(grep -c '^[01]$' answers)" = "$(wc -l < acknowledged)" ]; do
    sleep 1
done
! paste answers acknowledged | sed -n 's/^0\tsismember/lost:/p' | grep .
