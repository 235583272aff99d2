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
    image: etcd
    command: [python3, client.py, "{etcd1.addresses},{etcd2.addresses},{etcd3.addresses}"]
    model: map
  # The other known failures of etcd.toml need a crash during the first start.
  known:
    torn_wal:
      reason: etcd relies on atomic writes of sectors.
      property: stopped
      output: 'C \| .*(walpb: crc mismatch|proto: )'
      fault: torn_write
