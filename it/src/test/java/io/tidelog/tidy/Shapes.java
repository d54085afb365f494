package io.tidelog.tidy;

import com.sun.source.tree.ClassTree;
import com.sun.source.util.TreePathScanner;
import java.util.ArrayList;
import java.util.List;
import javax.lang.model.element.Modifier;

/** The types that one file declares. */
final class Shapes extends TreePathScanner<Void, Void> {

  /**
   * A type.
   *
   * @param place where it is, for a message
   * @param name its simple name
   * @param isDocumented whether it has a doc comment
   * @param isOpen whether it is public and stands in its own file
   */
  record Type(String place, String name, boolean isDocumented, boolean isOpen) {}

  private final Sources.Source source;
  private final String fileName;
  private final List<Type> types = new ArrayList<>();

  private Shapes(Sources.Source source, String fileName) {
    this.source = source;
    this.fileName = fileName;
  }

  static Shapes of(Project project, Sources.Source source) {
    Shapes shapes = new Shapes(source, project.nameOf(source.file()));
    shapes.scan(source.unit(), null);
    return shapes;
  }

  List<Type> types() {
    return types;
  }

  @Override
  public Void visitClass(ClassTree type, Void nothing) {
    if (!type.getSimpleName().isEmpty()) {
      boolean isTop = getCurrentPath().getParentPath().getLeaf() == source.unit();
      types.add(
          new Type(
              fileName + " " + type.getSimpleName(),
              type.getSimpleName().toString(),
              source.docComment(getCurrentPath()) != null,
              isTop && type.getModifiers().getFlags().contains(Modifier.PUBLIC)));
    }
    return super.visitClass(type, nothing);
  }
}
