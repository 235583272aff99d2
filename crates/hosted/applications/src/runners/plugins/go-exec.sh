#!/bin/sh
# Go starts each test program through this script, which tells Squall to begin the delays.
# Go relays the program's own output through a pipe, so quick tests would be over before their first line came.
case $1 in *.test)
    # The flag that selects tests comes last, and so replaces the user's own.
    if [ -e /squall-plugins/go-flag ]; then
        read -r flag </squall-plugins/go-flag
        set -- "$@" "$flag"
    fi
    echo '# go test starts' 2>/dev/null >/proc/1/fd/2
    ;;
esac
exec "$@"
