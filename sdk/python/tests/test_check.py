"""muster.check with a real server."""

import muster
import pytest


def test_check(server):
    sound = muster.check(server.license_key, server.vendor_key, "Reader", version=3)
    assert sound.ok and sound.step == "" and "passed   handshake" in str(sound) and sound.summary in sound.report

    refused = muster.check(server.license_key, product="Other")
    assert (refused.ok, refused.step, refused.code) == (False, "project", muster.Code.PRODUCT_MISMATCH)
    assert refused.remedy and refused.remedy in refused.report

    with pytest.raises(muster.MusterError) as error:
        muster.check("nonsense")
    assert error.value.code is muster.Code.BAD_LICENSE_KEY
