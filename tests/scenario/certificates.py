"""A certificate authority for one test, and the certificates that it signs, made by openssl."""

import datetime
import pathlib
import subprocess
import time

# Python 3.13 verifies strictly: a CA needs keyUsage, and a certificate with an empty subject needs a critical subjectAltName.
CA_KEY_USAGE = ("-addext", "keyUsage=critical,keyCertSign,cRLSign,digitalSignature")


def validity(days: int) -> list[str]:
    """Returns the options of `openssl x509`. Newer versions reject a negative -days; they have -not_after, which older ones lack."""
    if days >= 0 or "-not_after" not in subprocess.run(["openssl", "x509", "-help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                       text=True).stdout:
        return ["-days", str(days)]
    start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + offset * 86400)) for offset in (days - 1, days))
    return ["-not_before", start, "-not_after", end]


class Authority:
    def __init__(self, folder: pathlib.Path, name: str = "ca", parent: "Authority | None" = None):
        self.folder, self.name = folder, name
        folder.mkdir(parents=True, exist_ok=True)
        self.pem = folder / f"{name}.pem"
        signer = ["-CA", parent.pem, "-CAkey", parent.folder / f"{parent.name}.key"] if parent else []
        self._run("req", "-x509", *self._new(name), *signer, *CA_KEY_USAGE, "-days", "2", "-subj", f"/CN={name}", "-out", self.pem)

    def issue(self, name: str, subject: str = "/", addresses: str = "IP:127.0.0.1", days: int = 1, rsa: bool = False) -> tuple[pathlib.Path, pathlib.Path]:
        """Returns (certificate, key), by default without a common name. Negative `days` make an expired certificate."""
        key, request, certificate = (self.folder / f"{name}.{kind}" for kind in ("key", "csr", "pem"))
        extensions = self.folder / f"{name}.ext"
        critical = "critical," if subject == "/" else ""
        extensions.write_text(f"subjectAltName={critical}{addresses}\nextendedKeyUsage=serverAuth,clientAuth\n")
        self._run("req", *self._new(name, rsa), "-subj", subject, "-out", request)
        self._run("x509", "-req", "-in", request, "-CA", self.pem, "-CAkey", self.folder / f"{self.name}.key",
                  *validity(days), "-extfile", extensions, "-out", certificate)
        assert key.exists()
        return certificate, key

    def issue_between(self, name: str, start: datetime.datetime, end: datetime.datetime, addresses: str) -> tuple[pathlib.Path, pathlib.Path]:
        """Like issue(), with the period of validity in UTC. In older versions only `openssl ca` can set its start."""
        certificate, key = self.issue(name, "/CN=server", addresses)
        settings, database, request, extensions = (self.folder / f"{name}.{kind}" for kind in ("cnf", "index", "csr", "ext"))
        database.write_text("")
        settings.write_text(f"[ca]\ndefault_ca=own\n[own]\ndatabase={database}\ncertificate={self.pem}\nnew_certs_dir={self.folder}\n"
                            f"private_key={self.folder / self.name}.key\ndefault_md=sha256\nrand_serial=yes\npolicy=any\n[any]\ncommonName=supplied\n")
        self._run("ca", "-batch", "-notext", "-config", settings, "-in", request, "-extfile", extensions, "-out", certificate,
                  "-startdate", f"{start:%y%m%d%H%M%SZ}", "-enddate", f"{end:%y%m%d%H%M%SZ}")
        return certificate, key

    def revoke(self, *certificates: pathlib.Path, seconds: int = 86400) -> pathlib.Path:
        """Returns the authority's revocation list, which from now on has these certificates too."""
        settings, database, listed = (self.folder / f"{self.name}.{kind}" for kind in ("cnf", "index", "crl"))
        database.touch()
        settings.write_text(f"[ca]\ndefault_ca=own\n[own]\ndatabase={database}\ncertificate={self.pem}\nunique_subject=no\n"
                            f"private_key={self.folder / self.name}.key\ndefault_md=sha256\n")
        for certificate in certificates:
            self._run("ca", "-config", settings, "-revoke", certificate)
        self._run("ca", "-config", settings, "-gencrl", "-crlsec", seconds, "-out", listed)
        return listed

    def _new(self, name: str, rsa: bool = False) -> list[object]:
        kind = ["rsa:2048"] if rsa else ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
        return ["-newkey", *kind, "-nodes", "-keyout", self.folder / f"{name}.key"]

    @staticmethod
    def _run(*arguments: object) -> None:
        ran = subprocess.run(["openssl", *map(str, arguments)], capture_output=True, text=True)
        assert ran.returncode == 0, ran.stderr
