"""A pytest fixture for an etcd cluster that a test can break and recover. Copy this file next to your tests."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import threading

import pytest


class Cluster:
    def __init__(self, command):
        self.stderr = tempfile.TemporaryFile()
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.stderr)
        self.lock = threading.Lock()  # held during a step
        self.ready = False  # whether etcd-drill is waiting for a step
        self.result = None  # from its last line

    def start(self):
        __tracebackhide__ = True
        self.hello = self._read()  # has ca, cert and key with --tls, and also user and password with --auth
        assert self.hello["protocol"] == 1, "this fixture does not support the protocol of this etcd-drill"

    def do(self, step):
        """Runs a step, such as "kill: leader", and returns the members that it selected."""
        __tracebackhide__ = True
        with self.lock:
            assert self.ready and "\n" not in step, "a step must be one line, and the cluster must be running"
            self.ready = False
            with contextlib.suppress(BrokenPipeError):  # if etcd-drill has exited, its last line says why
                os.write(self.process.stdin.fileno(), f"{step}\n".encode())
            return self._read(step).get("members", [])

    def _read(self, step=None):
        __tracebackhide__ = True
        line = self.process.stdout.readline()
        if not line:
            self.stderr.seek(0)
            pytest.fail("etcd-drill has exited or is too old:\n" + self.stderr.read().decode(errors="replace"))
        reply = json.loads(line)
        self.result = reply.get("result")
        self.ready = self.result is None
        if "notes" in reply:  # pytest shows the output if the test fails
            print(f'etcd-drill step "{step}":', *reply["notes"], sep="\n  ")
        for warning in reply.get("warnings", []):
            print("etcd-drill: warning:", warning)
        if "unverified" in reply:
            print("etcd-drill:", reply["unverified"])
        if "error" in reply:
            pytest.fail(reply["error"])
        if "endpoints" in reply:
            self.endpoints = reply["endpoints"]  # the URL of each member, by name
        return reply

    def close(self):
        """Cancels the run unless it has ended, and waits until the cluster has been removed."""
        if self.result is None:
            self.process.terminate()  # closing the input is not enough, because a forked process may keep it open
        self.process.communicate()
        self.stderr.close()


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    """Lets the fixture see how its test has ended."""
    report = (yield).get_result()
    if report.failed or report.skipped and hasattr(report, "wasxfail"):
        item.etcd_outcome = "failed"
    elif report.when == "call":
        item.etcd_outcome = report.outcome


@pytest.fixture
def etcd(request, tmp_path):
    """To pass flags, use @pytest.mark.parametrize("etcd", [["--members=5"]], indirect=True)."""
    __tracebackhide__ = True
    program = shutil.which(os.environ.get("ETCD_DRILL_PROGRAM") or "etcd-drill")
    if not program:
        pytest.fail("Install etcd-drill on the PATH, or set ETCD_DRILL_PROGRAM: https://github.com/etcd-drill/etcd-drill/blob/main/docs/install.md")
    out = tmp_path / "drill"
    owner = os.getpid()  # a forked process that returns to pytest must not end the run
    request.node.etcd_outcome = None  # it stays None after an interrupt
    cluster = Cluster([program, "rehearse", "--app", "-", "--quiet", "--out", out, *getattr(request, "param", [])])
    try:
        cluster.start()
        print("etcd-drill report:", out / "report.html")
        yield cluster
        outcome = request.node.etcd_outcome
        if os.getpid() == owner and cluster.ready and outcome in ("passed", "failed"):
            try:
                cluster.do("finish")  # heals, verifies and removes the cluster
            except pytest.fail.Exception as error:
                if outcome == "passed":
                    raise
                if cluster.result != "unproved":  # the test's own failure comes first, and only a failure of etcd adds to it
                    print(error)
    finally:
        if os.getpid() == owner:
            cluster.close()
