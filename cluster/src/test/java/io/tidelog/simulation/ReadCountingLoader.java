package io.tidelog.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Loads a second copy of Tidelog and of the simulation, in which the product calls {@link
 * Walks#read} before it reads a field. Assertions are off, as in production, because they walk.
 */
final class ReadCountingLoader extends ClassLoader {
  private static final Pattern COPIED = Pattern.compile("io\\.tidelog\\..*");

  private static final Pattern PRODUCT =
      Pattern.compile("io\\.tidelog\\.(?!simulation\\.|testkit\\.).*");

  ReadCountingLoader() {
    super(ReadCountingLoader.class.getClassLoader());
    clearAssertionStatus();
  }

  static boolean isProduct(String className) {
    return PRODUCT.matcher(className).matches();
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (!COPIED.matcher(name).matches()) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded != null ? loaded : findClass(name);
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (file == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = isProduct(name) ? withHooks(file) : file.readAllBytes();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] withHooks(InputStream file) throws IOException {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    new ClassReader(file)
        .accept(
            new ClassVisitor(Opcodes.ASM9, writer) {
              @Override
              public MethodVisitor visitMethod(
                  int access, String name, String descriptor, String signature, String[] thrown) {
                return new Hooks(super.visitMethod(access, name, descriptor, signature, thrown));
              }
            },
            0);
    return writer.toByteArray();
  }

  private static final class Hooks extends MethodVisitor {
    Hooks(MethodVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      if (opcode == Opcodes.GETFIELD) {
        super.visitInsn(Opcodes.DUP);
        super.visitMethodInsn(
            Opcodes.INVOKESTATIC,
            "io/tidelog/simulation/Walks",
            "read",
            "(Ljava/lang/Object;)V",
            false);
      }
      super.visitFieldInsn(opcode, owner, name, descriptor);
    }
  }
}
