package io.tidelog.registry.store;

/** An error of the registry's API. The message is for the user. */
public final class RegistryException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public static final int NO_SUBJECT = 40401;
  public static final int NO_VERSION = 40402;
  public static final int NO_SCHEMA = 40403;
  static final int SUBJECT_DELETED = 40404;
  static final int SUBJECT_NOT_DELETED = 40405;
  static final int VERSION_DELETED = 40406;
  static final int VERSION_NOT_DELETED = 40407;
  static final int NO_CONFIG = 40408;
  static final int NO_MODE = 40409;
  static final int INCOMPATIBLE = 40901;
  public static final int INVALID_SCHEMA = 42201;
  static final int INVALID_VERSION = 42202;
  static final int INVALID_LEVEL = 42203;
  static final int INVALID_MODE = 42204;
  static final int NOT_PERMITTED = 42205;
  static final int REFERENCED = 42206;
  static final int INVALID_SUBJECT = 42208;
  static final int UNAVAILABLE = 50001;
  public static final int NOT_FORWARDED = 50003;

  private final int code;

  /**
   * @param code Confluent's. Its first three digits are the HTTP status.
   */
  public RegistryException(int code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  static RegistryException noSubject(String subject) {
    return new RegistryException(NO_SUBJECT, "Subject '" + subject + "' not found.");
  }

  public static RegistryException noVersion(int number) {
    return new RegistryException(NO_VERSION, "Version " + number + " not found.");
  }

  static RegistryException namedContext() {
    return new RegistryException(INVALID_SUBJECT, "This registry does not support named contexts.");
  }

  static RegistryException invalidSchema(String why) {
    return new RegistryException(INVALID_SCHEMA, "Invalid schema: " + why + ".");
  }

  static RegistryException unsupported(String what) {
    return new RegistryException(NOT_PERMITTED, "This registry does not support " + what + ".");
  }

  public int code() {
    return code;
  }

  public int status() {
    return code < 1000 ? code : code / 100;
  }
}
