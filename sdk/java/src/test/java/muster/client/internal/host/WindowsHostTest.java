package muster.client.internal.host;

import static org.junit.jupiter.api.Assertions.assertEquals;

import muster.client.internal.wire.Bytes;
import org.junit.jupiter.api.Test;

class WindowsHostTest {
  @Test
  void readsTheOutputOfReg() {
    String output = "\r\nHKEY_LOCAL_MACHINE\\HARDWARE\r\n    Identifier    REG_SZ    Intel64 Family 6\r\n"
        + "    ProcessorNameString    REG_SZ      Intel(R) Xeon(R)  \r\n"
        + "    VendorIdentifier    REG_SZ    GenuineIntel\r\n";
    assertEquals("GenuineIntel;Intel64 Family 6;Intel(R) Xeon(R)",
        WindowsHost.values(output, "VendorIdentifier", "Identifier", "ProcessorNameString", "Missing"));
  }

  @Test
  void findsTheBoardOrElseTheSystem() {
    String uuid = "00112233445566778899aabbccddeeff";
    String system = "0003000000000000" + "01180100" + "00000000" + uuid + "0000";
    String board = "02080200" + "01000002" + Bytes.hex(Bytes.utf8("Maker\0"));
    assertEquals("B-42", WindowsHost.board(system + board + Bytes.hex(Bytes.utf8("B-42 \0\0")) + "7f0403000000"));
    assertEquals(uuid, WindowsHost.board(system + board + Bytes.hex(Bytes.utf8("Default string\0\0"))));
    assertEquals("", WindowsHost.board(""));
  }
}
