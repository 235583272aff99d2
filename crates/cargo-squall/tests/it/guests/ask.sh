# For suites in Bash. `ask METHOD PATH STATUS` sends a request to $server, demands this status, and sets $reason and $body.
ask() {
    local status line length=0
    exec 3<> "/dev/tcp/$server" || exit 1
    printf '%s %s HTTP/1.1\r\n\r\n' "$1" "$2" >&3
    read -rt 5 _ status reason <&3
    while read -rt 5 line <&3 && [ "$line" != $'\r' ]; do length=${line//[^0-9]/}; done
    [ "$length" = 0 ] || read -rt 5 -n "$length" body <&3
    exec 3<&-
    reason=${reason%$'\r'}
    same "$1 $2" "$status" "$3"
}

same() {
    [ "$2" = "$3" ] || { echo "FAILED $1: received '$2' in place of $3"; exit 1; }
}
