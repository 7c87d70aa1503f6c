# The jar has only those classes of Bouncy Castle that X25519 and Ed25519 run. They mention others.
-dontwarn muster.client.internal.bouncycastle.**
