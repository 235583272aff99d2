# Writes the routes of shop.py, and a recording with one request for each. Squall would take a number in a path for an id.
seq $SIZE | tr 0-9 a-j | sed 's/^/items_/' > routes
jq --raw-input --null-input '{log: {entries: [inputs | {
    startedDateTime: "",
    request: {method: "POST", url: "http://localhost:8000/\(.)", headers: []},
    response: {status: 204}
}]}}' routes > shop.har
