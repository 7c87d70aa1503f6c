<manifest xmlns:android="http://schemas.android.com/apk/res/android" package="com.example.scanner">
  <application android:label="Scanner">
    <activity android:name=".MainActivity" android:exported="true" />
  </application>
</manifest>
