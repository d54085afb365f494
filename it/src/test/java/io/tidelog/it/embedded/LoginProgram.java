package io.tidelog.it.embedded;

import io.tidelog.embedded.EmbeddedTidelog;
import java.security.Security;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/** Logs in with SCRAM and PLAIN. The argument says whose login modules are initialized first. */
public final class LoginProgram {
  private LoginProgram() {}

  public static void main(String[] args) throws Exception {
    if (args[0].equals("client")) {
      Class.forName("org.apache.kafka.common.security.scram.ScramLoginModule");
      Class.forName("org.apache.kafka.common.security.plain.PlainLoginModule");
    }
    try (EmbeddedTidelog broker =
        EmbeddedTidelog.builder().user("alice", "secret").topic("orders").start()) {
      for (String mechanism : List.of("SCRAM-SHA-256", "PLAIN")) {
        Map<String, Object> settings = broker.clientProperties();
        settings.put("sasl.mechanism", mechanism);
        try (Admin admin = Admin.create(settings)) {
          System.out.println(mechanism + " sees " + admin.listTopics().names().get());
        }
      }
    }
    Class<?> scram = Security.getProviders("SaslClientFactory.SCRAM-SHA-256")[0].getClass();
    System.out.println("own client: " + (scram.getClassLoader() == Admin.class.getClassLoader()));
  }
}
