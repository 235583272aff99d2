#!/bin/sh
# Adds numbers to a set, and notes each one that Redis has acknowledged.
primary=$1 set=$2 number=0
while sleep 0.3; do
    number=$((number + 1))
    if [ "$(timeout 2 redis-cli -h "$primary" sadd "$set" $number)" = 1 ]; then
        echo "sismember $set $number" >> acknowledged
    fi
done
