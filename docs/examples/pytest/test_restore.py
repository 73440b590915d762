"""Run with pytest. It needs python-etcd3, which is python3-etcd3 on Debian and Ubuntu."""

from urllib.parse import urlsplit

import etcd3


def connect(url):
    address = urlsplit(url)
    return etcd3.client(address.hostname, address.port, timeout=60)


def test_restore_drops_later_writes(etcd):
    with connect(etcd.endpoints["m1"]) as client:
        client.put("/route", "old")
        etcd.do("backup: nightly")
        client.put("/route", "lost")

    etcd.do("wipe: all")
    etcd.do("wait: 2s")  # a real restore takes minutes, so use the time that yours takes
    etcd.do("restore: {name: nightly, bump: 1000000000}")

    with connect(etcd.endpoints["m1"]) as client:
        value, _ = client.get("/route")
    assert value == b"old"
