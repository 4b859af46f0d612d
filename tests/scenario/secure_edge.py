"""An edge with a TLS listener and a plain one, and its clients."""

import contextlib
import json
import signal
import ssl

from conftest import Process, binary, until
from edge_client import Client
from edge_fixtures import Edge


class SecureEdge(Edge):
    """`address` speaks TLS, `plain` does not. `settings` is the configuration, which reload() writes again."""

    launcher = []  # the command that starts the program

    def __init__(self, folder, tls, sites, name="edge", listen=(), address="127.0.0.1:0", **top):
        self.log, file = folder / f"{name}.log", folder / f"{name}.yaml"
        self.settings = {"listen": [{"address": address, "tls": tls, **dict(listen)}, {"address": "127.0.0.2:0", **dict(listen)}],
                         "admin": {"address": "127.0.0.1:0"}, "workers": 1, "access_log": {"path": self.log, "format": "json"},
                         "sites": sites, **top}
        file.write_text(json.dumps(self.settings, default=str))
        super().__init__(Process([*self.launcher, binary("meridian-edge"), "--config", file]), file)
        self.plain = self.process.address()
        self.admin = self.process.address("admin on ")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        assert self.process.stop() == 0, self.process.stderr[-40:]

    def reload(self):
        before = self.metric("meridian_edge_config_reloads_total", result="ok")
        self.config.write_text(json.dumps(self.settings, default=str))
        self.process.signal(signal.SIGHUP)
        until(lambda: self.metric("meridian_edge_config_reloads_total", result="ok") > before)

    def visit(self, name, context, session=None) -> Client:
        """Opens a TLS connection that names this host. None: no host."""
        return Client(self.address, name or "127.0.0.1", lambda plain: context.wrap_socket(plain, server_hostname=name, session=session))

    @contextlib.contextmanager
    def refusal(self, reason):
        """Waits at the end until the metric and the access log have one more refusal with this word."""
        def counts():
            return self.metric("meridian_edge_bad_requests_total", reason=reason), self.log.read_text().count(f'"{reason}"')

        metric, lines = counts()
        yield
        until(lambda: counts() == (metric + 1, lines + 1))


def browser(certificate=None, version=None) -> ssl.SSLContext:
    """Accepts every server, so that a test can look at what it shows."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if certificate:
        context.load_cert_chain(*certificate)
    if version:
        context.maximum_version = version
    return context


def site(hosts, app, **more):
    return {"hosts": hosts, "origins": [{"url": app.url}], **more}


def files(pair):
    return dict(zip(("certificate", "key"), pair))
