package io.tidelog.storage.scan;

/** The requested offset is in a corrupt or missing range of the log. */
public final class LostOffsetsException extends CorruptLogException {
  private static final long serialVersionUID = 1L;

  private final transient DamagedStretch stretch;

  public LostOffsetsException(DamagedStretch stretch) {
    this(stretch, stretch.consequence());
  }

  /**
   * @param advice which offsets cannot be read, and what to do about it
   */
  public LostOffsetsException(DamagedStretch stretch, String advice) {
    super(stretch.file(), stretch.part().from(), advice);
    this.stretch = stretch;
  }

  /** The corrupt range. Its end offset is the next readable offset. */
  public DamagedStretch stretch() {
    return stretch;
  }
}
