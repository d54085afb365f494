package io.tidelog.bench.library;

import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import io.tidelog.library.LogRecord;
import io.tidelog.library.NewRecord;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import net.openhft.chronicle.bytes.SyncMode;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.wire.DocumentContext;
import org.rocksdb.CompressionType;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * An embedded store, used as a log. A durable one syncs before an append returns. Any other has
 * handed the records to the kernel by then. Thread-safe.
 */
interface Store extends AutoCloseable {
  /** Appends a value this many times, as one unit. */
  void append(byte[] value, int times) throws Exception;

  /** Appends a value this many times, each on its own, and returns when all are stored. */
  default void appendEach(byte[] value, int times) throws Exception {
    for (int i = 0; i < times; i++) {
      append(value, 1);
    }
  }

  /** Copies each value to an array, in order, and returns the sum of their sizes. */
  long readAll() throws Exception;

  @Override
  void close() throws IOException, SQLException;

  /** Opens a store in an empty directory. */
  @FunctionalInterface
  interface Opener {
    Store open(Path directory, boolean isDurable) throws Exception;
  }

  /** The library. */
  final class Tidelog implements Store {
    private final LogDirectory directory;
    private final Log log;

    Tidelog(Path path, boolean isDurable) throws IOException {
      directory = LogDirectory.open(path);
      log = directory.log("log", LogOptions.defaults().fsync(isDurable));
    }

    @Override
    public void append(byte[] value, int times) throws IOException {
      List<NewRecord> records = new ArrayList<>(times);
      for (int i = 0; i < times; i++) {
        records.add(NewRecord.of(null, value));
      }
      log.appendAll(records);
    }

    @Override
    public void appendEach(byte[] value, int times) throws Exception {
      CompletableFuture<Long> last = CompletableFuture.completedFuture(0L);
      for (int i = 0; i < times; i++) {
        last = log.appendAsync(NewRecord.of(null, value));
      }
      last.get();
    }

    @Override
    public long readAll() {
      long bytes = 0;
      for (LogRecord record : log.readFrom(0)) {
        bytes += record.value().length;
      }
      return bytes;
    }

    @Override
    public void close() throws IOException {
      directory.close();
    }
  }

  /** Each value follows its length. There is no checksum and no index. */
  final class BareFile implements Store {
    private final Path path;
    private final FileChannel file;
    private final boolean isDurable;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(1 << 16);

    BareFile(Path directory, boolean isDurable) throws IOException {
      this.path = directory.resolve("log");
      this.file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      this.isDurable = isDurable;
    }

    @Override
    public synchronized void append(byte[] value, int times) throws IOException {
      buffer.clear();
      for (int i = 0; i < times; i++) {
        buffer.putInt(value.length).put(value);
      }
      for (buffer.flip(); buffer.hasRemaining(); ) {
        file.write(buffer);
      }
      if (isDurable) {
        file.force(true);
      }
    }

    @Override
    public long readAll() throws IOException {
      long bytes = 0;
      try (var in =
          new DataInputStream(new BufferedInputStream(Files.newInputStream(path), 1 << 18))) {
        for (long left = file.size(); left > 0; ) {
          byte[] value = new byte[in.readInt()];
          in.readFully(value);
          bytes += value.length;
          left -= Integer.BYTES + value.length;
        }
      }
      return bytes;
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  /** The keys are ascending numbers. */
  final class Rocks implements Store {
    private final Options options;
    private final WriteOptions writes;
    private final RocksDB database;
    private final AtomicLong keys = new AtomicLong();

    Rocks(Path directory, boolean isDurable) throws RocksDBException {
      RocksDB.loadLibrary();
      options =
          new Options().setCreateIfMissing(true).setCompressionType(CompressionType.NO_COMPRESSION);
      writes = new WriteOptions().setSync(isDurable);
      database = RocksDB.open(options, directory.toString());
    }

    @Override
    public void append(byte[] value, int times) throws RocksDBException {
      if (times == 1) {
        database.put(writes, nextKey(), value);
        return;
      }
      try (WriteBatch batch = new WriteBatch()) {
        for (int i = 0; i < times; i++) {
          batch.put(nextKey(), value);
        }
        database.write(writes, batch);
      }
    }

    private byte[] nextKey() {
      return ByteBuffer.allocate(Long.BYTES).putLong(keys.getAndIncrement()).array();
    }

    @Override
    public long readAll() {
      long bytes = 0;
      try (RocksIterator rows = database.newIterator()) {
        for (rows.seekToFirst(); rows.isValid(); rows.next()) {
          bytes += rows.value().length;
        }
      }
      return bytes;
    }

    @Override
    public void close() {
      database.close();
      writes.close();
      options.close();
    }
  }

  /** One table in WAL mode. SQLite has one writer at a time, so the threads share a connection. */
  final class Sqlite implements Store {
    private final Connection connection;
    private final PreparedStatement insert;

    Sqlite(Path directory, boolean isDurable) throws SQLException {
      connection = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("log.db"));
      try (Statement statement = connection.createStatement()) {
        statement.execute("pragma journal_mode=wal");
        statement.execute("pragma synchronous=" + (isDurable ? "full" : "off"));
        statement.execute("create table log (id integer primary key, value blob)");
      }
      connection.setAutoCommit(false);
      insert = connection.prepareStatement("insert into log (value) values (?)");
    }

    @Override
    public synchronized void append(byte[] value, int times) throws SQLException {
      for (int i = 0; i < times; i++) {
        insert.setBytes(1, value);
        insert.addBatch();
      }
      insert.executeBatch();
      connection.commit();
    }

    @Override
    public synchronized long readAll() throws SQLException {
      long bytes = 0;
      try (Statement statement = connection.createStatement();
          ResultSet rows = statement.executeQuery("select value from log order by id")) {
        while (rows.next()) {
          bytes += rows.getBytes(1).length;
        }
      }
      return bytes;
    }

    @Override
    public void close() throws SQLException {
      insert.close();
      connection.close();
    }
  }

  /** One document for each value. It has no atomic batch and no checksum. */
  final class Chronicle implements Store {
    private final ChronicleQueue queue;
    private final ThreadLocal<ExcerptAppender> appenders;
    private final boolean isDurable;

    Chronicle(Path directory, boolean isDurable) {
      System.setProperty("chronicle.analytics.disable", "true");
      System.setProperty("chronicle.announcer.disable", "true");
      this.queue =
          ChronicleQueue.singleBuilder(directory)
              .syncMode(isDurable ? SyncMode.SYNC : SyncMode.NONE)
              .build();
      this.appenders = ThreadLocal.withInitial(queue::createAppender);
      this.isDurable = isDurable;
    }

    @Override
    public void append(byte[] value, int times) {
      ExcerptAppender appender = appenders.get();
      for (int i = 0; i < times; i++) {
        try (DocumentContext document = appender.writingDocument()) {
          document.wire().bytes().writeInt(value.length).write(value);
        }
      }
      if (isDurable) {
        appender.sync();
      }
    }

    @Override
    public long readAll() {
      long bytes = 0;
      try (ExcerptTailer tailer = queue.createTailer()) {
        while (true) {
          try (DocumentContext document = tailer.readingDocument()) {
            if (!document.isPresent()) {
              return bytes;
            }
            bytes += document.wire().bytes().read(new byte[document.wire().bytes().readInt()]);
          }
        }
      }
    }

    @Override
    public void close() {
      queue.close();
    }
  }
}
