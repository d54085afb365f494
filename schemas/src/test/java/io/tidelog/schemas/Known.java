package io.tidelog.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registered;
import io.tidelog.schemas.source.SchemaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Schemas in memory. Their ids count from 1, and the subject of each is "s" and its id. */
final class Known implements SchemaSource {
  final List<Registered> all = new ArrayList<>();
  int lookUps;
  boolean isDown;

  /** Schema 1 is this one. Single quotes stand for double quotes, in all texts here. */
  static Schemas only(String schema) {
    return new Known().add(schema).schemas();
  }

  static String json(String text) {
    return text.replace('\'', '"');
  }

  Known add(String schema, Registered.Reference... references) {
    all.add(new Registered(all.size() + 1, "", json(schema), List.of(references)));
    return this;
  }

  Schemas schemas() {
    return new Schemas(List.of(this), InstantSource.system());
  }

  /** Decodes these bytes behind the prefix of schema 1. */
  static Decoded decode(Schemas schemas, String hex) {
    return schemas.decode(bytes("0000000001" + hex), null);
  }

  static ByteBuffer bytes(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
  }

  static String text(Decoded decoded) {
    assertThat(decoded.error()).isNull();
    return new String(decoded.json(), UTF_8);
  }

  static byte[] encode(Schemas schemas, String json) throws SchemaException {
    return schemas.encoder(1, null).encode(json(json).getBytes(UTF_8));
  }

  static String roundTrip(Schemas schemas, String json) throws SchemaException {
    return text(schemas.decode(ByteBuffer.wrap(encode(schemas, json)), null));
  }

  @Override
  public String name() {
    return "memory";
  }

  @Override
  public Optional<Registered> byId(int id) throws IOException {
    lookUps++;
    if (isDown) {
      throw new IOException("memory is down");
    }
    return all.stream().filter(schema -> schema.id() == id).findFirst();
  }

  @Override
  public Optional<Registered> byGuid(UUID guid) throws IOException {
    return byId((int) guid.getLeastSignificantBits());
  }

  @Override
  public Optional<Registered> bySubject(String subject, int version) throws IOException {
    return byId(Integer.parseInt(subject.substring(1)));
  }
}
