package io.tidelog.cli.records;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Splits UTF-8 input into JSON values, however it is laid out. An array of objects may stand for
 * its elements. Only finds where a value ends: a parser has to check it. Never reads past the end
 * of an object, so a record from a pipe is sent when it is complete.
 */
final class JsonValues {
  private static final int BUFFER_BYTES = 256 * 1024;

  private final InputStream in;
  private final boolean splitsArrays;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final ByteArrayOutputStream value = new ByteArrayOutputStream();
  private int at;
  private int end;
  private int unsaved = -1;
  private long line = 1;
  private long column = 1;
  private long startLine;
  private long startColumn;
  private boolean isInArray;

  JsonValues(InputStream in, boolean splitsArrays) {
    this.in = in;
    this.splitsArrays = splitsArrays;
  }

  /** The next value; null at the end. */
  byte[] next() throws IOException, InvalidLineException {
    while (true) {
      int first = skipSpace();
      startLine = line;
      startColumn = column;
      if (first < 0 && isInArray) {
        throw InvalidLineException.ofWholeInput("ends before the ] of its array");
      } else if (first < 0) {
        return null;
      } else if (isInArray && (first == ',' || first == ']')) {
        isInArray = take() == ',';
      } else if (splitsArrays && !isInArray && first == '[') {
        take();
        int element = skipSpace();
        isInArray = element == '{' || element == ']';
        if (!isInArray) {
          return read("[");
        }
      } else {
        return read("");
      }
    }
  }

  /** Where the last value starts, from 1. */
  long startLine() {
    return startLine;
  }

  long startColumn() {
    return startColumn;
  }

  /** The line that has been reached. */
  long line() {
    return line;
  }

  /** Whether the last value is part of something larger than its line. */
  boolean isInDocument() {
    return isInArray || (startLine < line && value.size() > 0 && isBracketAlone());
  }

  private boolean isBracketAlone() {
    byte[] bytes = value.toByteArray();
    return bytes.length > 1 && (bytes[1] == '\n' || bytes[1] == '\r');
  }

  /** Reads the rest of a value whose opening brackets were already taken. */
  private byte[] read(String opened) throws IOException, InvalidLineException {
    value.reset();
    for (int i = 0; i < opened.length(); i++) {
      value.write(opened.charAt(i));
    }
    unsaved = at;
    int depth = opened.length();
    int last = '[';
    do {
      int next = take();
      if (next == '"') {
        if (!takeString()) {
          break;
        }
      } else if (next == '{' || next == '[') {
        if (last != ':' && last != ',' && last != '[') {
          break; // An unclosed object would take all later lines with it.
        }
        depth++;
      } else if (next == '}' || next == ']') {
        depth--;
      } else if (depth == 0) {
        while (peek() > ' ' && ",]{[\"".indexOf(peek()) < 0) {
          take();
        }
      }
      last = next > ' ' ? next : last;
    } while (depth > 0 && peek() >= 0);
    save();
    unsaved = -1;
    return value.toByteArray();
  }

  /** Returns whether the string ends in its line. */
  private boolean takeString() throws IOException, InvalidLineException {
    for (int next = takeSpecial(); next >= 0 && next != '\n'; next = takeSpecial()) {
      if (next == '"') {
        return true;
      } else if (next == '\\') {
        take();
      }
    }
    return false;
  }

  /** Passes over the buffered bytes that cannot end a string, and takes the next one. */
  private int takeSpecial() throws IOException, InvalidLineException {
    int stop = at;
    while (stop < end - 1 && buffer[stop] != '"' && buffer[stop] != '\n') {
      stop += buffer[stop] == '\\' && buffer[stop + 1] != '\n' ? 2 : 1;
    }
    column += stop - at;
    at = stop;
    return take();
  }

  private int skipSpace() throws IOException, InvalidLineException {
    while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
      take();
    }
    return peek();
  }

  private int take() throws IOException, InvalidLineException {
    int next = peek();
    if (next >= 0) {
      at++;
      line += next == '\n' ? 1 : 0;
      column = next == '\n' ? 1 : column + 1;
    }
    return next;
  }

  private int peek() throws IOException, InvalidLineException {
    if (at == end) {
      save();
      unsaved = Math.min(unsaved, 0);
      at = 0;
      end = Math.max(0, in.read(buffer));
    }
    return at < end ? Byte.toUnsignedInt(buffer[at]) : -1;
  }

  private void save() throws InvalidLineException {
    if (unsaved >= 0) {
      if (value.size() + (at - unsaved) > ProduceCommand.MAX_LINE_BYTES) {
        throw new InvalidLineException(
            "has more than %,d bytes".formatted(ProduceCommand.MAX_LINE_BYTES));
      }
      value.write(buffer, unsaved, at - unsaved);
    }
  }
}
