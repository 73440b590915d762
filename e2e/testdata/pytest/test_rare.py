"""Rare ways in which a test ends. See "the pytest example" in fixture_test.go."""

import signal
import subprocess

import pytest

from test_common import pytestmark, start_application  # noqa: F401 (pytest reads pytestmark)


def test_outage(etcd):
    etcd.do("wipe: all")


def test_locked_out(etcd):
    etcdctl = [etcd.process.args[0], "etcdctl", "--endpoints", etcd.endpoints["m1"]]
    subprocess.run([*etcdctl, "user", "add", "root:secret"], check=True)
    subprocess.run([*etcdctl, "auth", "enable"], check=True)


@pytest.mark.xfail
def test_xfail(etcd):
    etcd.do("kill: m1")
    assert False


@pytest.fixture
def application(etcd):
    start_application()
    etcd.do("kill: m1")
    raise RuntimeError("the application did not start")


def test_other_fixture(etcd, application):
    pass


def test_interrupt(etcd):
    start_application()
    signal.signal(signal.SIGALRM, signal.default_int_handler)  # raises KeyboardInterrupt
    signal.alarm(1)
    etcd.do("wait: 1h")
