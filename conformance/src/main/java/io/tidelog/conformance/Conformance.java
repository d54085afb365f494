package io.tidelog.conformance;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Runs each chosen case once. Exits with 1 if a result is unexpected, and with 2 for invalid input.
 */
final class Conformance {
  private final String[] arguments;
  private final Options options;
  private final Report report;
  private final Path resultsFile;
  private final Path logs;
  private final List<Result> results = new ArrayList<>();
  private final Queue<Job> jobs = new ConcurrentLinkedQueue<>();

  private Conformance(String[] arguments) throws IOException {
    this.arguments = arguments;
    options = Options.parse(arguments);
    report = new Report(Exceptions.read(Options.HOME.resolve("exceptions.txt")));
    resultsFile = options.out().resolve("results.tsv");
    logs = Files.createDirectories(options.out().resolve("logs"));
  }

  public static void main(String[] arguments) throws Exception {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
    try {
      System.exit(new Conformance(arguments).run() ? 0 : 1);
    } catch (IllegalArgumentException e) {
      System.err.println("conformance: " + e.getMessage());
      System.exit(2);
    }
  }

  private boolean run() throws Exception {
    if (options.resumes() && Files.exists(resultsFile)) {
      Files.readAllLines(resultsFile).forEach(line -> results.add(Result.parse(line)));
    } else {
      Files.writeString(resultsFile, "");
    }
    Set<String> done = results.stream().map(Result::method).collect(Collectors.toSet());
    Job.find(options.chosen()).stream()
        .map(job -> job.without(done))
        .filter(job -> !job.methods().isEmpty())
        .forEach(jobs::add);
    System.out.printf(
        "Running %d jobs. The results and logs go to %s%n", jobs.size(), options.out());
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Void> worker :
          threads.invokeAll(Collections.<Callable<Void>>nCopies(options.workers(), this::work))) {
        worker.get();
      }
    } finally {
      threads.shutdown();
    }
    List<String> problems = problems();
    System.out.print("\n" + report.table(results));
    problems.forEach(System.out::println);
    return problems.isEmpty();
  }

  private Void work() throws IOException {
    Job job = jobs.poll();
    while (job != null) {
      try (WorkerProcess worker = new WorkerProcess(arguments)) {
        do {
          save(worker.run(job, logs.resolve(job.name() + ".log")));
          job = jobs.poll();
        } while (job != null && worker.isAlive());
      }
    }
    return null;
  }

  private synchronized void save(List<Result> finished) throws IOException {
    Files.write(
        resultsFile, finished.stream().map(Result::line).toList(), StandardOpenOption.APPEND);
    report.unexpected(finished).forEach(System.out::println);
    for (Result result : finished) {
      results.add(result);
      if (results.size() % 100 == 0) {
        System.out.printf("%d cases done, %d jobs left%n", results.size(), jobs.size());
      }
    }
  }

  private List<String> problems() {
    List<String> problems = new ArrayList<>(report.unexpected(results));
    for (CasePattern pattern : options.chosen()) {
      if (results.stream().map(Result::name).noneMatch(pattern::matches)) {
        problems.add("No case matches " + pattern.text());
      }
    }
    if (options.choosesAll() && !options.onKafka()) {
      problems.addAll(report.unusedLines(results));
    }
    return problems;
  }
}
