package muster.client.internal.store;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import muster.client.internal.Sentences;

/**
 * Root in another user's home, as under sudo [APP-6]. Each new file belongs to the owner of its folder, and that user's
 * links lead only to that user's folders. A directory that the application has chosen stays as it is.
 */
public final class OtherHome {
  private static final String ROOT = "root";
  private static final Set<Path> HOMES = new CopyOnWriteArraySet<>();

  private OtherHome() {}

  /** Notes the folder of the default directories, if it lies in such a home. */
  public static void note(Path parent) {
    if (Disk.WINDOWS || !ROOT.equals(System.getProperty("user.name"))) {
      return;
    }
    for (Path path = parent; path != null; path = path.getParent()) {
      try {
        if (!isRoot(Files.getOwner(path, NOFOLLOW_LINKS)) || !isRoot(Files.getOwner(path))) {
          HOMES.add(parent);
          return;
        }
      } catch (IOException missing) {
        // Its parent decides.
      }
    }
  }

  private static boolean isRoot(UserPrincipal user) {
    return user.getName().equals(ROOT);
  }

  /** Whether a path lies in such a folder, or on the way to it. */
  static boolean has(Path path) {
    return HOMES.stream().anyMatch(home -> path.startsWith(home) || home.startsWith(path));
  }

  /** People link their dot folders elsewhere, so a link to a folder of the same user passes. */
  static void checkLinks(Path whole) throws IOException {
    for (Path path = has(whole) ? whole : null; path != null; path = path.getParent()) {
      if (!Files.isSymbolicLink(path)) {
        continue;
      }
      UserPrincipal user = Files.getOwner(path, NOFOLLOW_LINKS);
      if (!isRoot(user) && !(Files.isDirectory(path) && user.equals(Files.getOwner(path)))) {
        String reason = Sentences.OTHERS_LINK + ": " + Sentences.OTHERS_LINK_REMEDY;
        throw new FileSystemException(path.toString(), null, reason);
      }
    }
  }

  /** Gives a new file or folder to the owner of its folder. The open folder stays the same, whatever the user moves. */
  static void handOver(Path made) {
    if (!has(made)) {
      return;
    }
    try (DirectoryStream<Path> folder = Files.newDirectoryStream(made.getParent())) {
      if (folder instanceof SecureDirectoryStream) {
        SecureDirectoryStream<Path> open = (SecureDirectoryStream<Path>) folder;
        copyOwner(open.getFileAttributeView(PosixFileAttributeView.class),
            open.getFileAttributeView(made.getFileName(), PosixFileAttributeView.class, NOFOLLOW_LINKS));
      } else {
        copyOwner(Files.getFileAttributeView(made.getParent(), PosixFileAttributeView.class),
            Files.getFileAttributeView(made, PosixFileAttributeView.class, NOFOLLOW_LINKS));
      }
    } catch (IOException e) {
      // Containers and some file systems refuse that.
    }
  }

  private static void copyOwner(PosixFileAttributeView from, PosixFileAttributeView to) throws IOException {
    PosixFileAttributes folder = from.readAttributes();
    to.setGroup(folder.group());
    to.setOwner(folder.owner());
  }
}
