package android.net;

public class ConnectivityManager {}
