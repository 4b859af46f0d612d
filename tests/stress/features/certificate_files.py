"""Certificate files change under load, and no signal tells the edges."""

import asyncio
import pathlib

from activities import periodic
from catalog import DOMAIN
from clock import pause


def replace(file: pathlib.Path, content: bytes) -> None:
    """Replaces the file in one step, because an edge may start at any time."""
    draft = file.with_suffix(".new")
    draft.write_bytes(content)
    draft.replace(file)


@periodic(every_s=20)
async def replace_certificate_files(run, rng):
    """Edges take a new listener certificate and a changed CA file for origins. No request may fail."""
    authority, (certificate, _) = run.fleet.authority, run.fleet.certificate
    signer = await asyncio.create_subprocess_exec(
        "openssl", "x509", "-req", "-in", certificate.with_suffix(".csr"), "-extfile", certificate.with_suffix(".ext"), "-days", "1",
        "-CA", authority.pem, "-CAkey", authority.pem.with_suffix(".key"), stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.DEVNULL)
    renewed, _ = await signer.communicate()
    assert signer.returncode == 0, f"openssl cannot renew the certificate of {DOMAIN}"
    replace(certificate, renewed.replace(b"\n", rng.choice([b"\n", b"\r\n"])))
    replace(authority.pem, authority.pem.read_bytes() + b"\n")
    run.note("the certificate files are renewed")
    # Edges wait until the files are stable.
    await pause(5)
