package io.tidelog.record.compress;

import io.tidelog.record.Codecs;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Loads zstd-jni if it is on the module path, but the JVM has left it out. That happens unless the
 * program requires it, because it is an explicit module and this one is automatic. The loader also
 * defines this package again, so that the copy links to it.
 */
@NullMarked
final class UnresolvedZstd extends URLClassLoader {
  private static final String MODULE = "com.github.luben.zstd_jni";
  private static final String PACKAGE = UnresolvedZstd.class.getPackageName() + ".";
  private static final Optional<ClassLoader> LOADER = find();

  private UnresolvedZstd(URL... jars) {
    super(jars, UnresolvedZstd.class.getClassLoader());
  }

  /** New codecs whose zstd works; empty if the usual ones are as good. */
  static Optional<Codecs> createCodecs() {
    return LOADER.map(loader -> {
      try {
        return (Codecs)
            loader.loadClass(KafkaCodecs.class.getName()).getMethod("create").invoke(null);
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("Cannot load " + MODULE, e);
      }
    });
  }

  private static Optional<ClassLoader> find() {
    String modulePath = System.getProperty("jdk.module.path", "");
    if (!UnresolvedZstd.class.getModule().isNamed() || modulePath.isEmpty() || isLinkable()) {
      return Optional.empty();
    }
    URL own = UnresolvedZstd.class.getProtectionDomain().getCodeSource().getLocation();
    return ModuleFinder.of(
            Stream.of(modulePath.split(System.getProperty("path.separator", ":"), -1))
                .map(Path::of)
                .toArray(Path[]::new))
        .find(MODULE)
        .flatMap(ModuleReference::location)
        .map(zstd -> new UnresolvedZstd(own, url(zstd)));
  }

  private static boolean isLinkable() {
    try {
      Class.forName("com.github.luben.zstd.Zstd", false, UnresolvedZstd.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException missing) {
      return false;
    }
  }

  private static URL url(URI jar) {
    try {
      return jar.toURL();
    } catch (MalformedURLException e) {
      throw new LinkageError("Cannot load " + jar, e);
    }
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (!name.startsWith(PACKAGE)) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded != null ? loaded : findClass(name);
  }
}
