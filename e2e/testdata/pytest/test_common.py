"""Common ways in which a test ends. See "the pytest example" in fixture_test.go."""

import multiprocessing
import os
import signal

import pytest

from test_restore import connect

pytestmark = pytest.mark.parametrize("etcd", [["--members=1"]], indirect=True)


def start_application():
    """Forks a process that inherits the pipes to etcd-drill, and runs until pytest exits."""
    multiprocessing.get_context("fork").Process(target=signal.pause, daemon=True).start()


@pytest.fixture
def child_exits():
    """Ends a forked process after the teardown of the fixtures that follow this one."""
    parent = os.getpid()
    yield
    if os.getpid() != parent:
        os._exit(0)


def test_fork(child_exits, etcd):
    if os.fork() == 0:
        return
    os.wait()
    etcd.do("expect: writes")


def test_skip(etcd):
    start_application()
    etcd.do("wipe: all")
    pytest.skip("not supported")


def test_mistyped(etcd):
    start_application()
    etcd.do("wipe: all")
    etcd.do("kil: m1")


def test_lock(etcd):
    with connect(etcd.endpoints["m1"]) as client:
        client.put("/route", "old")
        etcd.do("backup: a")
        client.put("/lock", "mine", lease=client.lease(3600))
    etcd.do("restore: a")
    etcd.do("kill: m1")
    pytest.fail("two leaders")
