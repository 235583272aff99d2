# The cluster of etcd.toml, as a Compose file. Build its image with:
#
#     mkdir images && ../make-image images/etcd.tar etcd-server,python3

x-member: &member
  image: etcd
  environment:
    ETCD_DATA_DIR: /data
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  x-squall:
    ready: ready to serve client requests
    fail_on: "^(panic|fatal error): "

services:
  etcd1:
    <<: *member
    command: etcd --name etcd1 --advertise-client-urls http://etcd1:2379 --initial-advertise-peer-urls http://etcd1:2380
  etcd2:
    <<: *member
    command: etcd --name etcd2 --advertise-client-urls http://etcd2:2379 --initial-advertise-peer-urls http://etcd2:2380
  etcd3:
    <<: *member
    command: etcd --name etcd3 --advertise-client-urls http://etcd3:2379 --initial-advertise-peer-urls http://etcd3:2380

x-squall:
  goals:
    leader_lost: (changed|lost) leader
  clients:
    count: [2, 4]
    url: http://etcd1:2379,etcd2:2379,etcd3:2379/v3/kv
    model: map
    timeout: 1500ms
    requests:
      get:
        method: POST
        path: /range
        body: '{"key": "{key.base64}"}'
        answer: /kvs/0/value
        decode: base64
        version: /kvs/0/mod_revision
      put:
        method: POST
        path: /put
        body: '{"key": "{key.base64}", "value": "{value.base64}"}'
      delete:
        method: POST
        path: /deleterange
        body: '{"key": "{key.base64}"}'
      swap:
        method: POST
        path: /txn
        body: |
          {"compare": [{"key": "{key.base64}", "target": "VALUE", "value": "{from.base64}"}],
           "success": [{"request_put": {"key": "{key.base64}", "value": "{to.base64}"}}]}
        answer: /succeeded
      append:
        method: POST
        path: /txn
        body: |
          {"compare": [{"key": "{key.base64}", "target": "MOD", "mod_revision": "{version}"}],
           "success": [{"request_put": {"key": "{key.base64}", "value": "{value.base64}"}}]}
        answer: /succeeded
  # The other known failures of etcd.toml need a crash during the first start.
  known:
    torn_wal:
      reason: etcd relies on atomic writes of sectors.
      property: stopped
      output: 'C \| .*(walpb: crc mismatch|proto: )'
      fault: torn_write
