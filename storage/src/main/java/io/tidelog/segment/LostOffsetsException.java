package io.tidelog.segment;

/** The requested offset is in a corrupt range of the log. */
public final class LostOffsetsException extends CorruptLogException {
  private static final long serialVersionUID = 1L;

  private final transient DamagedStretch stretch;

  public LostOffsetsException(DamagedStretch stretch) {
    super(stretch.file(), stretch.part().from(), stretch.consequence());
    this.stretch = stretch;
  }

  /** The corrupt range. Its end offset is the next readable offset. */
  public DamagedStretch stretch() {
    return stretch;
  }
}
