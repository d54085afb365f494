package io.tidelog.embedded;

import io.tidelog.embedded.bridge.Node;
import io.tidelog.embedded.bridge.NodeSpec;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;

/**
 * The class loader of all embedded brokers. It sees the JDK, the bundled jars and this artifact's
 * internal packages, and nothing else of the user's class path.
 */
final class IsolatedLoader extends ClassLoader {
  private static final String BRIDGE = "io.tidelog.embedded.bridge.";
  private static final String ISOLATED = "io.tidelog.embedded.isolated.";

  private static final String[] JDK_PACKAGES = {
    "java.", "javax.", "jdk.", "sun.", "com.sun.", "org.ietf.", "org.w3c.", "org.xml."
  };

  /** Under its real name, the user's SLF4J would find this service file too. */
  private static final String SLF4J_SERVICE =
      "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";

  private static final String OWN_SLF4J_SERVICE = "META-INF/tidelog/slf4j-provider";

  private static IsolatedLoader instance;

  static {
    registerAsParallelCapable();
  }

  private final ClassLoader artifact;

  /** Null if the classes were not packaged. The broker then comes from the class path. */
  private final BundledJars jars;

  private IsolatedLoader(ClassLoader artifact, BundledJars jars) {
    super("tidelog", getPlatformClassLoader());
    this.artifact = artifact;
    this.jars = jars;
  }

  private static synchronized IsolatedLoader instance() throws IOException {
    if (instance == null) {
      ClassLoader artifact = IsolatedLoader.class.getClassLoader();
      JdkWarmUp.start();
      BundledJars jars = BundledJars.of(artifact);
      if (jars == null && artifact.getResource("io/tidelog/broker/Broker.class") == null) {
        throw new IllegalStateException(
            "This copy of tidelog-embedded lacks META-INF/tidelog, which holds the broker. Use the"
                + " jar that `mvn package` builds.");
      }
      instance = new IsolatedLoader(artifact, jars);
    }
    return instance;
  }

  /** Starts a broker in the isolated class loader. */
  static Node start(NodeSpec spec) throws IOException {
    return (Node) call("IsolatedNode", "start", spec);
  }

  /** A PKCS12 key store with a new self-signed certificate. */
  static byte[] selfSigned(char[] password) throws IOException {
    return (byte[]) call("SelfSigned", "keyStore", password);
  }

  private static Object call(String type, String method, Object argument) throws IOException {
    try {
      return Class.forName(ISOLATED + type, true, instance())
          .getMethod(method, argument.getClass())
          .invoke(null, argument);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw (RuntimeException) e.getCause();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("The jar of tidelog-embedded is incomplete", e);
    }
  }

  /** Does not ask the parent first: its exception for each of our classes would slow startup. */
  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    for (String prefix : JDK_PACKAGES) {
      if (name.startsWith(prefix)) {
        return getParent().loadClass(name);
      }
    }
    if (name.startsWith(BRIDGE)) {
      return artifact.loadClass(name);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      byte[] bytes = read(name);
      return bytes == null
          ? getParent().loadClass(name)
          : defineClass(name, bytes, 0, bytes.length);
    }
  }

  /** Null if the class does not exist. */
  private byte[] read(String className) throws ClassNotFoundException {
    String path = className.replace('.', '/').concat(".class");
    try {
      if (jars != null && !className.startsWith(ISOLATED)) {
        return jars.read(path);
      }
      try (InputStream in = artifact.getResourceAsStream(path)) {
        return in == null ? null : in.readAllBytes();
      }
    } catch (IOException e) {
      throw new ClassNotFoundException(className, e);
    }
  }

  @Override
  protected URL findResource(String name) {
    if (jars == null) {
      return artifact.getResource(name);
    }
    try {
      List<URL> found = jars.find(name, 1);
      return found.isEmpty() ? null : found.get(0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected Enumeration<URL> findResources(String name) throws IOException {
    if (name.equals(SLF4J_SERVICE)) {
      // Not getResources, which would open every jar of the user's class path.
      return Collections.enumeration(List.of(artifact.getResource(OWN_SLF4J_SERVICE)));
    }
    return jars == null
        ? artifact.getResources(name)
        : Collections.enumeration(jars.find(name, Integer.MAX_VALUE));
  }
}
