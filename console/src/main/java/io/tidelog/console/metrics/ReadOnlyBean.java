package io.tidelog.console.metrics;

import java.util.Map;
import java.util.function.Supplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.ReflectionException;

/** An MBean without operations, whose attributes cannot be set. */
record ReadOnlyBean(MBeanInfo info, Supplier<Map<String, Object>> values) implements DynamicMBean {
  /** Describes attributes like these. */
  static MBeanInfo describe(String description, Map<String, Object> examples) {
    MBeanAttributeInfo[] attributes =
        examples.entrySet().stream()
            .map(each ->
                new MBeanAttributeInfo(
                    each.getKey(), typeOf(each.getValue()), each.getKey(), true, false, false))
            .toArray(MBeanAttributeInfo[]::new);
    return new MBeanInfo(ReadOnlyBean.class.getName(), description, attributes, null, null, null);
  }

  private static String typeOf(Object value) {
    return (value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass())
        .getName();
  }

  @Override
  public MBeanInfo getMBeanInfo() {
    return info;
  }

  @Override
  public Object getAttribute(String name) throws AttributeNotFoundException {
    Object value = values.get().get(name);
    if (value == null) {
      throw new AttributeNotFoundException(name);
    }
    return value;
  }

  @Override
  public AttributeList getAttributes(String[] names) {
    Map<String, Object> all = values.get();
    AttributeList found = new AttributeList(names.length);
    for (String name : names) {
      if (all.containsKey(name)) {
        found.add(new Attribute(name, all.get(name)));
      }
    }
    return found;
  }

  @Override
  public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
    throw new AttributeNotFoundException(attribute.getName() + " cannot be set.");
  }

  @Override
  public AttributeList setAttributes(AttributeList attributes) {
    return new AttributeList();
  }

  @Override
  public Object invoke(String name, Object[] arguments, String[] signature)
      throws ReflectionException {
    throw new ReflectionException(new NoSuchMethodException(name));
  }
}
