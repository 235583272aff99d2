#!/bin/sh
# Gives each node its share of the slots, and introduces it to the first one. Unlike `redis-cli --cluster create`, it can run again after a fault.
set -- $1
index=0
for node; do
    redis-cli -h "$node" cluster addslotsrange $((16384 * index / $#)) $((16384 * (index + 1) / $# - 1))
    redis-cli -h "$node" cluster meet "$1" 6379
    index=$((index + 1))
done
sleep 3
for node; do
    redis-cli -h "$node" cluster info | grep -q cluster_state:ok || exit 1
done
