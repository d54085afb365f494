package io.tidelog.quota;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.ClientQuotasImage;

/** Quota entities from text such as {@code user=alice client-id=*}, where * is the default. */
public final class QuotaImages {
  private QuotaImages() {}

  public static ClientQuotaEntity entity(String text) {
    Map<String, String> entries = new HashMap<>();
    for (String part : text.split(" ", -1)) {
      String[] typeAndName = part.split("=", 2);
      entries.put(typeAndName[0], typeAndName[1].equals("*") ? null : typeAndName[1]);
    }
    return new ClientQuotaEntity(entries);
  }

  /** An image with one kind of quota. */
  static ClientQuotasImage of(String quota, Map<String, Double> rateByEntity) {
    Map<ClientQuotaEntity, ClientQuotaImage> entities = new HashMap<>();
    rateByEntity.forEach(
        (text, rate) -> entities.put(entity(text), new ClientQuotaImage(Map.of(quota, rate))));
    return new ClientQuotasImage(entities);
  }
}
