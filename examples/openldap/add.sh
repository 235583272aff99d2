#!/bin/sh
# Adds an entry at each provider in turn, and notes those that are acknowledged.
number=0
while true; do
    for host in $1; do
        number=$((number + 1))
        printf 'dn: cn=%s,o=test\nobjectClass: device\n' $number |
            timeout 3 ldapadd -x -H "ldap://$host" -D cn=admin,o=test -w test && echo "cn: $number" >> added
        sleep 1
    done
done
