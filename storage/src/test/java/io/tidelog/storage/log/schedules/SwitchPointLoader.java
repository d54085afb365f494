package io.tidelog.storage.log.schedules;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Loads a second copy of the engine, which calls {@link Schedule} before each volatile access,
 * lock, monitor, spin, and call of the disk or of {@code java.util.concurrent}. Other tests in the
 * JVM keep the original classes. It does not know untimed waits for a condition or a future: a step
 * with one would hang.
 */
final class SwitchPointLoader extends ClassLoader {
  /** The classes that are not copied. No switch happens inside them. */
  private static final Pattern SHARED =
      Pattern.compile(
          "(?!io\\.tidelog\\.).*|io\\.tidelog\\.(disk|record|testkit)\\..*"
              + "|.*\\.schedules\\.(Schedule|Step|Subject|RaceDisk)(\\$.*)?");

  SwitchPointLoader() {
    super(SwitchPointLoader.class.getClassLoader());
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (SHARED.matcher(name).matches()) {
      return super.loadClass(name, resolve);
    }
    Class<?> loaded = findLoadedClass(name);
    return loaded != null ? loaded : findClass(name);
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
      ClassReader reader = new ClassReader(file);
      ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
      reader.accept(new ClassHooks(reader.getClassName(), writer), 0);
      byte[] bytes = writer.toByteArray();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static Class<?> original(String internalName) {
    try {
      return Class.forName(
          internalName.replace('/', '.'), false, SwitchPointLoader.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean isVolatile(Class<?> type, String name) {
    return type != null
        && Stream.of(type.getDeclaredFields())
            .filter(field -> field.getName().equals(name))
            .findAny()
            .map(field -> Modifier.isVolatile(field.getModifiers()))
            .orElseGet(() -> isVolatile(type.getSuperclass(), name));
  }

  private static void callHook(MethodVisitor code, String name, Class<?>... parameters) {
    Type[] types = Stream.of(parameters).map(Type::getType).toArray(Type[]::new);
    String descriptor = Type.getMethodDescriptor(Type.VOID_TYPE, types);
    code.visitMethodInsn(
        Opcodes.INVOKESTATIC, Type.getInternalName(Schedule.class), name, descriptor, false);
  }

  private static final class ClassHooks extends ClassVisitor {
    private final String owner;

    ClassHooks(String owner, ClassVisitor next) {
      super(Opcodes.ASM9, next);
      this.owner = owner;
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] thrown) {
      MethodVisitor code =
          super.visitMethod(
              access & ~Opcodes.ACC_SYNCHRONIZED, name, descriptor, signature, thrown);
      if (!Modifier.isSynchronized(access)) {
        return name.equals("<clinit>") ? code : new MethodHooks(code);
      }
      // The hook must run before the monitor is taken, so the body moves to another method.
      String body = name + "$synchronized";
      writeCall(code, Modifier.isStatic(access), body, descriptor);
      return new MethodHooks(super.visitMethod(access, body, descriptor, signature, thrown));
    }

    private void writeCall(MethodVisitor code, boolean isStatic, String body, String descriptor) {
      int slot = 0;
      code.visitCode();
      if (isStatic) {
        code.visitLdcInsn(Type.getObjectType(owner));
      } else {
        code.visitVarInsn(Opcodes.ALOAD, slot++);
        code.visitInsn(Opcodes.DUP);
      }
      callHook(code, "beforeMonitor", Object.class);
      for (Type parameter : Type.getArgumentTypes(descriptor)) {
        code.visitVarInsn(parameter.getOpcode(Opcodes.ILOAD), slot);
        slot += parameter.getSize();
      }
      code.visitMethodInsn(
          isStatic ? Opcodes.INVOKESTATIC : Opcodes.INVOKESPECIAL, owner, body, descriptor, false);
      code.visitInsn(Type.getReturnType(descriptor).getOpcode(Opcodes.IRETURN));
      code.visitMaxs(0, 0);
      code.visitEnd();
    }
  }

  private static final class MethodHooks extends MethodVisitor {
    MethodHooks(MethodVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      if (isVolatile(original(owner), name)) {
        callHook(mv, "switchPoint");
      }
      super.visitFieldInsn(opcode, owner, name, descriptor);
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == Opcodes.MONITORENTER) {
        super.visitInsn(Opcodes.DUP);
        callHook(mv, "beforeMonitor", Object.class);
      }
      super.visitInsn(opcode);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      if (name.equals("lock") && ReentrantLock.class.isAssignableFrom(original(owner))) {
        super.visitInsn(Opcodes.DUP);
        callHook(mv, "beforeLock", ReentrantLock.class);
      } else if (name.equals("onSpinWait") || name.equals("parkNanos")) {
        callHook(mv, "beforeSpin");
      } else if (!name.equals("<init>")
          && (owner.startsWith("java/util/concurrent/")
              || owner.startsWith("io/tidelog/disk/Disk"))) {
        callHook(mv, "switchPoint");
      }
      super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }
  }
}
