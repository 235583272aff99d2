#!/bin/sh
# The client of the model `replicated`. An element is an entry, and the providers take the writes in turn.
set -- $1
while read -r verb word; do
    if [ "$verb" = add ]; then
        set -- "$@" "$1" && shift
        printf 'dn: cn=%s,o=test\nobjectClass: device\n' "$word" |
            timeout 3 ldapadd -x -H "ldap://$1" -D cn=admin,o=test -w test >&2 && echo ok
    else
        found=$(timeout 3 ldapsearch -xLLL -H "ldap://$word" -b o=test cn) &&
            echo "ok [$(echo "$found" | sed -n 's/^cn: //p' | paste -sd,)]"
    fi || echo unknown
done
