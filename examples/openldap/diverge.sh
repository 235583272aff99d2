#!/bin/sh
# Runs two providers of OpenLDAP on the real kernel, on loopback. The second one accepts an entry while the first one is down, and then gets SIGNAL.
# Usage: diverge.sh SIGNAL [LINE FOR slapd.conf]
set -eu
signal=$1 line=${2:-}
cd "$(mktemp -d)"
trap 'kill $(cat pid?); wait; rm -r "$PWD"' EXIT

url() { echo "ldap://127.0.0.1:389$1"; }
start() {
    slapd -d 0 -f "$1.conf" -h "$(url "$1")" &
    echo $! > "pid$1"
    sleep 1
}
stop() { kill -s "$2" "$(cat "pid$1")" && sleep 1; }
add() { printf 'dn: cn=%s,o=test\nobjectClass: device\n' "$2" | ldapadd -x -H "$(url "$1")" -D cn=admin,o=test -w test > /dev/null; }
entries() { ldapsearch -xLLL -H "$(url "$1")" -b o=test -s one cn | sed -n 's/^cn: //p' | xargs; }

for n in 1 2; do
    mkdir $n
    cat > $n.conf <<END
include /etc/ldap/schema/core.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload syncprov
serverID $n
database mdb
suffix o=test
rootdn cn=admin,o=test
rootpw test
directory $n
syncrepl rid=1 provider=$(url $((3 - n))) searchbase=o=test type=refreshAndPersist retry="1 +"
  bindmethod=simple binddn=cn=admin,o=test credentials=test
multiprovider on
overlay syncprov
$line
END
done
printf 'dn: o=test\nobjectClass: organization\n' | slapadd -f 1.conf -S 1 -w
start 1 && start 2 && sleep 2

add 1 first && sleep 1
add 2 before && sleep 1
stop 1 TERM
add 2 meanwhile
stop 2 "$signal"
start 2 && start 1 && sleep 3
add 2 after && sleep 3
echo "1 has: $(entries 1)"
echo "2 has: $(entries 2)"
