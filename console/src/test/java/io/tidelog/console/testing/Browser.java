package io.tidelog.console.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.openqa.selenium.By;
import org.openqa.selenium.ElementNotInteractableException;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/**
 * The Chromium that all browser tests share. A test fails if the page logs an error, which includes
 * a violation of the content security policy. Methods that look for an element wait for it.
 */
public final class Browser implements BeforeEachCallback, AfterEachCallback {
  /** The browser's time zone. It is not UTC, so that a time in the wrong zone shows. */
  public static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  private static final Browser SHARED = new Browser();
  private static final String BLANK = "about:blank";
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
  private static final int WIDE = 1360;
  private static final int NARROW = 400;
  private static final int HEIGHT = 860;

  /** A modal dialog hides everything else from a user. */
  private static final String FIND_BY_TEXT =
      """
      const root = document.querySelector('dialog[open]') ?? document
      return [...root.querySelectorAll(arguments[0])].find((element) => element.checkVisibility() && !element.disabled
          && [element.textContent.trim(), element.ariaLabel, element.title].includes(arguments[1]))
          ?? [...root.querySelectorAll('[role=tab]')].find((tab) => tab.firstChild?.textContent === arguments[1])
      """;

  private static final String FIND_FIELD =
      """
      const root = document.querySelector('dialog[open]') ?? document
      return [...root.querySelectorAll('input, select, textarea')].find((field) => field.ariaLabel === arguments[0]
          || [...field.labels].some((label) =>
              (label.querySelector('.field-label') ?? label).textContent.trim() === arguments[0]))
      """;

  /** Remembers the page's timers, so that a test can fire them early. */
  private static final String TRACK_TIMERS =
      """
      const [set, clear, timers] = [setTimeout, clearTimeout, new Map()]
      window.clearTimeout = (id) => { timers.delete(id); clear(id) }
      window.setTimeout = (task, ms = 0, ...args) => {
        const run = () => { clearTimeout(id); task(...args) }
        const id = set(run, ms)
        timers.set(id, { run, ms })
        return id
      }
      window.fireTimers = (upToMs) => [...timers].forEach(([id, { run, ms }]) => ms <= upToMs && timers.has(id) && run())
      """;

  private final List<String> expectedErrors = new ArrayList<>();
  private ChromeDriver driver;

  private Browser() {}

  public static Browser shared() {
    return SHARED;
  }

  /** Leaves a console that is about to stop, so that its page does not poll in vain. */
  static void leave(String url) {
    if (SHARED.driver != null && SHARED.driver.getCurrentUrl().startsWith(url)) {
      SHARED.driver.get(BLANK);
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (driver == null) {
      driver = Chromium.start();
      driver.executeCdpCommand("Emulation.setTimezoneOverride", Map.of("timezoneId", ZONE.getId()));
      driver.executeCdpCommand(
          "Page.addScriptToEvaluateOnNewDocument", Map.of("source", "{" + TRACK_TIMERS + "}"));
      AutoCloseable quit =
          () -> {
            driver.quit();
            driver = null;
          };
      context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).put(Browser.class, quit);
    }
    expectedErrors.clear();
    resize(WIDE, HEIGHT);
    prefer("light");
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (driver != null) {
      if (context.getExecutionException().isPresent()) {
        save("failed-" + context.getRequiredTestMethod().getName());
      }
      List<String> errors = takeErrors();
      driver.get(BLANK);
      takeErrors();
      driver.executeCdpCommand("Network.clearBrowserCookies", Map.of());
      assertThat(errors).as("errors in the browser's console").isEmpty();
    }
  }

  /** The unexpected errors since the last call. */
  public List<String> takeErrors() {
    List<String> errors = new ArrayList<>();
    for (LogEntry entry : driver.manage().logs().get(LogType.BROWSER)) {
      if (expectedErrors.stream().noneMatch(entry.getMessage()::contains)) {
        errors.add(entry.getMessage());
      }
    }
    return errors;
  }

  /** Lets this test log errors with this text. A response with an error status logs one. */
  public void expectError(String text) {
    expectedErrors.add(text);
  }

  public ChromeDriver driver() {
    return driver;
  }

  public void open(String url) {
    driver.get(url);
  }

  public Object script(String source, Object... args) {
    return driver.executeScript(source, args);
  }

  /** The matching elements, without waiting. */
  public List<WebElement> all(String css) {
    return driver.findElements(By.cssSelector(css));
  }

  public WebElement find(String css) {
    return poll(
        "an element " + css,
        () -> (WebElement) script("return document.querySelector(arguments[0])", css));
  }

  /** The visible text of the first match. */
  public String text(String css) {
    return poll("an element " + css, () -> find(css).getText());
  }

  public void click(String css) {
    poll("a click on " + css, () -> click(find(css)));
  }

  /** Clicks the button, link or tab with exactly this text or label. */
  public void clickText(String text) {
    poll(
        "a button or link \"" + text + "\"",
        () -> click((WebElement) script(FIND_BY_TEXT, "button, a, summary", text)));
  }

  private static WebElement click(WebElement element) {
    if (element != null) {
      element.click();
    }
    return element;
  }

  /** The input, select or textarea with this label. */
  public WebElement field(String label) {
    return poll("a field \"" + label + "\"", () -> (WebElement) script(FIND_FIELD, label));
  }

  /** Replaces the text of an input. */
  public void type(String css, String text) {
    type(find(css), text);
  }

  public void type(WebElement input, String text) {
    input.sendKeys(Keys.chord(Keys.CONTROL, "a"), text.isEmpty() ? Keys.DELETE : text);
  }

  public void awaitText(String text) {
    awaitText("body", text);
  }

  /** Waits until one of the matching elements shows the text. */
  public void awaitText(String css, String text) {
    await("\"" + text + "\" in " + css, () -> shows(css, text));
  }

  private boolean shows(String css, String text) {
    String shows =
        "return [...document.querySelectorAll(arguments[0])]"
            + ".some((element) => (element.innerText ?? element.textContent).includes(arguments[1]))";
    return (Boolean) script(shows, css, text);
  }

  /** Like {@link #awaitText}, but meanwhile the page's timers of up to this length fire at once. */
  public void skipToText(Duration timers, String css, String text) {
    await(
        "\"" + text + "\" in " + css,
        () -> {
          boolean isShown = shows(css, text);
          if (!isShown) {
            script("fireTimers(arguments[0])", timers.toMillis());
          }
          return isShown;
        });
  }

  public void await(String what, BooleanSupplier condition) {
    poll(what, () -> condition.getAsBoolean() ? what : null);
  }

  private <T> T poll(String what, Supplier<T> attempt) {
    long endNanos = System.nanoTime() + TIMEOUT_NANOS;
    RuntimeException last = null;
    while (System.nanoTime() - endNanos < 0) {
      try {
        T result = attempt.get();
        if (result != null) {
          return result;
        }
      } catch (StaleElementReferenceException | ElementNotInteractableException e) {
        last = e; // The page rendered again in between.
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new AssertionError(
        "Waited in vain for %s at %s. Errors: %s. The page shows:%n%s"
            .formatted(
                what,
                driver.getCurrentUrl(),
                takeErrors(),
                script("return document.body.innerText.slice(0, 3000)")),
        last);
  }

  /** Gives the page the width of a phone, until the test ends. */
  public void narrow() {
    resize(NARROW, HEIGHT);
  }

  /**
   * With {@code -Dtidelog.screenshots=DIR}, saves the page in light, in dark and on a narrow
   * screen. Otherwise it does nothing.
   */
  public void screenshot(String name) {
    if (System.getProperty("tidelog.screenshots") != null) {
      saveWhole(name + "-light", WIDE);
      prefer("dark");
      saveWhole(name + "-dark", WIDE);
      prefer("light");
      saveWhole(name + "-narrow", NARROW);
      resize(WIDE, HEIGHT);
    }
  }

  private void saveWhole(String name, int width) {
    resize(width, HEIGHT);
    awaitFrames();
    long height = (Long) script("return document.documentElement.scrollHeight");
    resize(width, (int) Math.min(height, 2400));
    awaitFrames();
    save(name);
  }

  private void awaitFrames() {
    driver.executeAsyncScript("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))");
  }

  private void save(String name) {
    String directory = System.getProperty("tidelog.screenshots");
    if (directory != null) {
      try {
        Path file = Files.createDirectories(Path.of(directory)).resolve(name + ".png");
        Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void resize(int width, int height) {
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
  }

  private void prefer(String scheme) {
    driver.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }
}
