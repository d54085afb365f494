package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.terminal.Payload;
import io.tidelog.storage.text.Escape;
import java.nio.ByteBuffer;

/**
 * Turns a key or a value into the bytes that are printed for it.
 *
 * @param isTerminal whether nothing may be printed that could control a terminal
 * @param isText whether binary data is printed in hexadecimal on a pipe too
 */
record Display(String nullText, boolean isTerminal, boolean isText) {

  byte[] of(Consumed.Part part) {
    if (isTerminal && part.error() != null) {
      String bytes = Payload.forTerminal(ByteBuffer.wrap(part.bytes()));
      return "%s (not decoded: %s)".formatted(bytes, Escape.of(part.error())).getBytes(UTF_8);
    }
    return part.json() != null && !isTerminal ? part.json() : of(part.jsonOrBytes());
  }

  byte[] of(byte[] bytes) {
    if (bytes == null) {
      return nullText.getBytes(UTF_8);
    } else if (isTerminal) {
      return Payload.forTerminal(ByteBuffer.wrap(bytes)).getBytes(UTF_8);
    }
    return isText ? Payload.textOrHex(ByteBuffer.wrap(bytes)).getBytes(UTF_8) : bytes;
  }
}
