"""Reads all lists and files through the Python clients of openapi-generator."""

import inspect
import json
import sys
from pathlib import Path

import admin_sdk
import customer_sdk
import staff_sdk


def connect(sdk, url, token_file):
    return sdk.ApiClient(sdk.Configuration(url, access_token=Path(token_file).read_text().strip()))


def read_all(sdk, client):
    """Calls each GET that needs no argument, except the endless stream."""
    for _, api in inspect.getmembers(sdk.api, inspect.isclass):
        for name, call in inspect.getmembers(api(client), inspect.ismethod):
            required = [p for p in inspect.signature(call).parameters.values() if p.default is p.empty]
            if name.startswith("get_") and name.endswith("_with_http_info") and "events" not in name and not required:
                try:
                    call()
                except sdk.ApiException as refusal:
                    assert 400 <= refusal.status < 500, (name, refusal)


admin = connect(admin_sdk, sys.argv[1], "muster-data/local.token")
staff = connect(staff_sdk, sys.argv[2], "muster-vendor-data/local.token")
customer = connect(customer_sdk, sys.argv[3], "code")
for sdk, client in [(admin_sdk, admin), (staff_sdk, staff), (customer_sdk, customer)]:
    read_all(sdk, client)
for export in [admin_sdk.AuditApi(admin).get_audit_export(), staff_sdk.SignerApi(staff).get_signatures_export()]:
    assert [json.loads(line) for line in export.splitlines()]
staff_sdk.CustomersApi(staff).post_customer_import(body="name,organization\nDelta,D1\n")
print("the item counts", admin_sdk.LicensesApi(admin).get_items().items[0].charge_way)
