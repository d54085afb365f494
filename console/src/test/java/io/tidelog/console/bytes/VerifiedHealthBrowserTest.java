package io.tidelog.console.bytes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.console.testing.Browser;
import io.tidelog.console.testing.TestConsole;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What the Log page's verify finds, the health knows. */
class VerifiedHealthBrowserTest {
  @RegisterExtension static final Browser BROWSER = Browser.shared();

  @Test
  void corruption_that_verify_finds_is_the_reason_beside_the_health_badge(@TempDir Path directory)
      throws Exception {
    try (TestConsole console = TestConsole.start(directory, Map.of())) {
      Logs.flip(Logs.filled(console, "orders", 3).directory(), 300, 5000);
      BROWSER.open(console.url("/topics/orders/partitions/0"));
      BROWSER.clickText("Run verify");
      BROWSER.awaitText(".findings", "batch-damaged");

      BROWSER.clickText("Overview");
      BROWSER.awaitText("[aria-label=Findings]", "orders-0 cannot read a corrupt range");
      assertThat((String) BROWSER.script("return document.body.textContent"))
          .doesNotContain("Healthy", "none are known to be corrupt");
    }
  }
}
