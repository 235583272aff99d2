#!/bin/sh
# Demands each acknowledged entry from each provider. Replication gets 40 s.
touch added
for host in $1; do
    tries=0
    until timeout 3 ldapsearch -xLLL -H "ldap://$host" -b o=test cn > found && ! grep -vxFf found added > lacking; do
        [ $((tries += 1)) -le 20 ] || { echo "$host lacks" $(cat lacking); exit 1; }
        sleep 2
    done
done
