"""Uploads and downloads files through the clients of openapi-python-client, and reads all lists."""

import importlib
import inspect
import io
import json
import struct
import sys
import zlib
from pathlib import Path

import admin_client
import customer_client
import staff_client
from admin_client.api.licenses import get_items, post_license_files, post_vendor_keys
from admin_client.api.vendors import post_statements
from admin_client.models import PostLicenseFilesFilesBody, Problem
from customer_client.api.brand import get_logo
from customer_client.api.licenses import get_licenses_license_files_revision, post_licenses_license_statements
from staff_client.api.brand import put_logo
from staff_client.api.customers import post_customer_import
from staff_client.api.licenses import get_entitlements, get_entitlements_license_code
from staff_client.api.signer import get_signer_key
from staff_client.models import GetEntitlementsState
from staff_client.types import File


def ok(answer):
    assert type(answer).__name__ != Problem.__name__, answer
    return answer


def file(data):
    return File(io.BytesIO(data))


def png():
    def chunk(data):
        return struct.pack(">I", len(data) - 4) + data + struct.pack(">I", zlib.crc32(data))

    header = b"IHDR" + struct.pack(">IIBBBBB", 1, 1, 8, 0, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(header) + chunk(b"IDAT" + zlib.compress(b"\0\0")) + chunk(b"IEND")


def operations(api):
    """Yields the module of each operation of a document; a skipped one raises an error."""
    modules = {path.stem.replace("_", ""): path for path in Path(api + "_client").glob("api/*/*.py")}
    for methods in json.loads(Path(api + ".json").read_text())["paths"].values():
        for operation in methods.values():
            path = modules[operation["operationId"].lower()]
            yield importlib.import_module(".".join(path.with_suffix("").parts))


def read_all(api, client):
    """Calls each GET that needs no argument, except the endless stream."""
    for module in operations(api):
        name, parameters = module.__name__.split(".")[-1], inspect.signature(module.sync_detailed).parameters
        required = [p.name for p in parameters.values() if p.default is p.empty]
        if name.startswith("get_") and name != "get_events" and required == ["client"]:
            answer = module.sync_detailed(client=client)
            if name.endswith("_export"):
                assert [json.loads(line) for line in answer.parsed.splitlines()], name
            if name == "get_backup":
                assert answer.parsed.payload.read() == answer.content != b"", name


admin = admin_client.AuthenticatedClient(sys.argv[1], Path("muster-data/local.token").read_text().strip())
staff = staff_client.AuthenticatedClient(sys.argv[2], Path("muster-vendor-data/local.token").read_text().strip())
sold = ok(get_entitlements.sync(client=staff, state=GetEntitlementsState.ACTIVE)).entitlements[0].license_
code = ok(get_entitlements_license_code.sync(sold, client=staff)).code
Path("code").write_text(code)
customer = customer_client.AuthenticatedClient(sys.argv[3], code)

ok(post_vendor_keys.sync(client=admin, body=file(ok(get_signer_key.sync(client=staff)).encode())))
text = ok(get_licenses_license_files_revision.sync(sold, "newest", client=customer))
ok(post_license_files.sync(client=admin, body=PostLicenseFilesFilesBody(text)))
statement = ok(post_statements.sync(client=admin))
ok(post_licenses_license_statements.sync(sold, client=customer, body=file(statement.encode())))
ok(post_customer_import.sync(client=staff, body=file(b"name,organization\nGamma,G1\n")))
ok(put_logo.sync(client=staff, body=file(png())))
assert ok(get_logo.sync(client=customer)).payload.read().startswith(b"\x89PNG")

for api, client in {"admin": admin, "staff": staff, "customer": customer}.items():
    read_all(api, client)
print("the item counts", ok(get_items.sync(client=admin)).items[0].charge_way)
