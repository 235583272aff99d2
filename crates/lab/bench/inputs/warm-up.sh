# Lets Squall analyse the executables of all rows.
set -e
sh shop.sh
"$SQUALL" run shop.toml
"$SQUALL" run redis.toml
