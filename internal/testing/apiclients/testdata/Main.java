import admin.api.AccountsApi;
import admin.api.AuditApi;
import admin.api.LicensesApi;
import admin.model.NewToken;
import java.io.File;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads all lists and files through the Java clients of openapi-generator. */
public class Main {
  public static void main(String[] urls) throws Exception {
    var server = new admin.ApiClient().setBasePath(urls[0]);
    server.setBearerToken(text("muster-data/local.token"));
    var vendor = new staff.ApiClient().setBasePath(urls[1]);
    vendor.setBearerToken(text("muster-vendor-data/local.token"));
    var buyer = new customer.ApiClient().setBasePath(urls[2]);
    buyer.setBearerToken(text("code"));

    new AccountsApi(server).postTokens(new NewToken().name("java").scope(NewToken.ScopeEnum.READ));
    new LicensesApi(server).postVendorKeys(new staff.api.SignerApi(vendor).getSignerKey());
    if (!new AuditApi(server).getAuditExport().contains("java")) {
      throw new AssertionError("the audit log lacks the new token");
    }
    for (Object client : new Object[] {server, vendor, buyer}) {
      readAll(client);
    }
    var item = new LicensesApi(server).getItems(null, null, null, null, null, null).getItems().get(0);
    var added = String.join(",", item.getAdditionalProperties().keySet());
    System.out.println("the item counts " + item.getChargeWay() + ", and has " + added);
  }

  static String text(String file) throws Exception {
    return Files.readString(Path.of(file)).strip();
  }

  /** Calls each GET, except the endless stream. */
  static void readAll(Object client) throws Exception {
    String name = client.getClass().getPackageName();
    for (String file : new File("java/src/main/java/" + name + "/api").list()) {
      var type = Class.forName(name + ".api." + file.replace(".java", ""));
      Object api = type.getConstructor(client.getClass()).newInstance(client);
      for (Method method : type.getMethods()) {
        if (method.getName().matches("get(?!Events).*WithHttpInfo")) {
          call(api, method);
        }
      }
    }
  }

  /** Accepts a refusal, and a missing argument. */
  static void call(Object api, Method method) throws Exception {
    try {
      method.invoke(api, new Object[method.getParameterCount()]);
    } catch (InvocationTargetException e) {
      String message = String.valueOf(e.getCause().getMessage());
      if (!message.contains("urn:muster:problem:") && !message.contains("Missing the required parameter")) {
        throw new AssertionError(method.getName(), e.getCause());
      }
    }
  }
}
