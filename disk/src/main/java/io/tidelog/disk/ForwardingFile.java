package io.tidelog.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.Optional;

/** Forwards every call to another file. Subclasses override the calls that they observe. */
public abstract class ForwardingFile implements DiskFile {
  private final DiskFile file;

  protected ForwardingFile(DiskFile file) {
    this.file = file;
  }

  @Override
  public Path path() {
    return file.path();
  }

  @Override
  public long sizeBytes() throws IOException {
    return file.sizeBytes();
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    return file.read(target, position);
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    file.write(source, position);
  }

  @Override
  public void write(ByteBuffer[] sources, long position) throws IOException {
    file.write(sources, position);
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return file.transferTo(position, count, target);
  }

  @Override
  public ByteBuffer map(long position, long sizeBytes) throws IOException {
    return file.map(position, sizeBytes);
  }

  @Override
  public Optional<FileMap> mapUntilClosed(int sizeBytes) throws IOException {
    return file.mapUntilClosed(sizeBytes);
  }

  @Override
  public void freezeAccessTime() {
    file.freezeAccessTime();
  }

  @Override
  public void syncOnlyData() {
    file.syncOnlyData();
  }

  @Override
  public void truncate(long sizeBytes) throws IOException {
    file.truncate(sizeBytes);
  }

  @Override
  public void sync() throws IOException {
    file.sync();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
