package muster.client;

import com.sun.jna.Library;
import com.sun.jna.Memory;
import com.sun.jna.Structure;
import com.sun.jna.Structure.FieldOrder;
import com.sun.jna.ptr.LongByReference;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** muster.h by JNA. The library is taken out of the jar, for the platform that runs. */
interface Native extends Library {
  Native LIBRARY = com.sun.jna.Native.load("muster", Native.class, Map.of(Library.OPTION_STRING_ENCODING, "UTF-8"));

  int muster_open(Options options, LongByReference client, Error error);

  int muster_start_client(String licenseKey, String vendorKey, String product, Options options, LongByReference client,
      Error error);

  void muster_finish();

  int muster_check(String licenseKey, Options options, long timeout, Diagnosis diagnosis, Error error);

  int muster_check_in(long client, long timeout, Error error);

  int muster_valid(long client, Error error);

  int muster_add(long client, String module, long count, Error error);

  int muster_send(long client, long timeout, Error error);

  int muster_start(long client, Error error);

  int muster_problem(long client, Error error);

  int muster_release(long client, long timeout, Error error);

  int muster_close(long client, long timeout, Error error);

  int muster_get_grant(long client, Grant grant, Error error);

  int muster_module(long client, int index, byte[] name, long size, Error error);

  int muster_get_state(long client, State state, Error error);

  String muster_version();

  String muster_code_name(int code);

  /** A structure that begins with its size. */
  abstract class Sized extends Structure {
    public int structSize;

    Sized() {
      setStringEncoding("UTF-8");
    }

    @Override
    public void write() {
      structSize = size();
      super.write();
    }
  }

  /** muster_error. It is read only when there is one: most calls are fine. */
  final class Error extends Memory {
    private static final int ITEM = 8;
    private static final int TEXT = ITEM + 128;
    private static final int REMEDY = TEXT + 1024;
    private static final int SIZE = REMEDY + 256;

    Error() {
      super(SIZE);
      setInt(0, SIZE);
    }

    MusterException exception() {
      return new MusterException(getInt(4), getString(TEXT, "UTF-8"), getString(REMEDY, "UTF-8"), getString(ITEM, "UTF-8"));
    }
  }

  @FieldOrder({"structSize", "version", "directory", "licenseKey", "vendorKey", "product", "edition", "deployment", "modules",
    "chargeWay", "validation", "clientUuid", "instances", "copied", "label", "noLabel", "quiet"})
  final class Options extends Sized {
    public int version;
    public String directory;
    public String licenseKey;
    public String vendorKey;
    public String product;
    public String edition;
    public String deployment;
    public String modules;
    public String chargeWay;
    public String validation;
    public String clientUuid;
    public int instances;
    public int copied;
    public String label;
    public int noLabel;
    public int quiet;
  }

  @FieldOrder({"structSize", "modules", "issued", "activeUntil", "instances", "inGrace", "project", "licenseId", "itemId", "chargeWay"})
  final class Grant extends Sized {
    public int modules;
    public long issued;
    public long activeUntil;
    public int instances;
    public int inGrace;
    public byte[] project = new byte[256];
    public byte[] licenseId = new byte[256];
    public byte[] itemId = new byte[256];
    public byte[] chargeWay = new byte[64];
  }

  @FieldOrder({"structSize", "reserved", "now", "renewAt", "unsent", "dropped", "clientUuid", "damaged"})
  final class State extends Sized {
    public int reserved;
    public long now;
    public long renewAt;
    public long unsent;
    public long dropped;
    public byte[] clientUuid = new byte[40];
    public byte[] damaged = new byte[1024];
  }

  @FieldOrder({"structSize", "ok", "code", "step", "remedy", "summary", "report"})
  final class Diagnosis extends Sized {
    public int ok;
    public int code;
    public byte[] step = new byte[20];
    public byte[] remedy = new byte[512];
    public byte[] summary = new byte[1024];
    public byte[] report = new byte[16384];
  }

  /** The text before the zero byte. */
  static String text(byte[] bytes) {
    int end = 0;
    while (end < bytes.length && bytes[end] != 0) {
      end++;
    }
    return new String(bytes, 0, end, StandardCharsets.UTF_8);
  }
}
