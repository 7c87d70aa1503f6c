package android.content;

import java.io.File;

public class Context {
  public Context getApplicationContext() {
    return this;
  }

  public ContentResolver getContentResolver() {
    return new ContentResolver();
  }

  public <T> T getSystemService(Class<T> service) {
    return null;
  }

  public String getPackageName() {
    return "com.example.driver";
  }

  public File getNoBackupFilesDir() {
    return new File("unused");
  }
}
