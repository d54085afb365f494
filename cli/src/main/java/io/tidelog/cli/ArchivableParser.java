package io.tidelog.cli;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Copies picocli's classes into the program's jar, in the class file format of Java 8. They are
 * published in that of Java 5, which a class archive cannot hold. See decision 0011.
 */
@NullMarked
public final class ArchivableParser {
  private ArchivableParser() {}

  /**
   * Writes the same bytes at each run.
   *
   * @param args the program's jar, picocli's jar, and the new jar
   */
  public static void main(String[] args) throws IOException {
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(Path.of(args[2])))) {
      copy(args[0], _ -> true, bytes -> bytes, out);
      copy(args[1], name -> name.matches("picocli/.*\\.class"), ArchivableParser::upgraded, out);
    }
  }

  private static void copy(
      String jar, Predicate<String> isWanted, UnaryOperator<byte[]> change, ZipOutputStream out)
      throws IOException {
    try (ZipFile in = new ZipFile(jar)) {
      for (ZipEntry entry : in.stream().filter(one -> isWanted.test(one.getName())).toList()) {
        ZipEntry copy = new ZipEntry(entry.getName());
        copy.setTimeLocal(entry.getTimeLocal());
        out.putNextEntry(copy);
        out.write(change.apply(in.getInputStream(entry).readAllBytes()));
      }
    }
  }

  /** The instructions stay the same. Writing them anew adds the stack maps. */
  private static byte[] upgraded(byte[] bytes) {
    ClassFile files = ClassFile.of(ClassFile.StackMapsOption.GENERATE_STACK_MAPS);
    ClassTransform version =
        (builder, element) ->
            builder.with(
                element instanceof ClassFileVersion
                    ? ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0)
                    : element);
    return files.transformClass(
        files.parse(bytes),
        version.andThen(ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)));
  }
}
