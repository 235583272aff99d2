// Prints the start and the result of each test at once, and runs those that Squall lists. `listener.rs` reads these lines.
//
// Squall embeds the class file, so that its build needs no JDK. After a change, run this in this directory:
//
//     javac --release 8 -g:none -cp '/usr/share/java/*' SquallListener.java

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

public final class SquallListener implements PostDiscoveryFilter, TestExecutionListener {
    // A test may replace `System.err`.
    private static final PrintStream STREAM = new PrintStream(new FileOutputStream(FileDescriptor.err));

    // A test may start a launcher of its own, whose results are not those of the suite.
    private static volatile TestPlan outermost;

    private final Set<String> wanted = read("SQUALL_TESTS");
    private final Set<String> skipped = read("SQUALL_SKIPPED");
    private final Map<TestIdentifier, Throwable> errors = new HashMap<>();
    private TestPlan plan;

    public SquallListener() throws IOException {}

    @Override
    public FilterResult apply(TestDescriptor test) {
        String name = nameOf(test.getSource().orElse(null));
        if (name == null || outermost != null) return FilterResult.includedIf(true);
        return FilterResult.includedIf((wanted.isEmpty() || wanted.contains(name)) && !skipped.contains(name));
    }

    @Override
    public void testPlanExecutionStarted(TestPlan started) {
        if (outermost != null) return;
        outermost = plan = started;
        say("listens", "", null);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.equals(methodOf(test))) say("started", nameOf(test.getSource().get()), null);
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        TestIdentifier method = methodOf(test);
        if (method == null) return;
        if (result.getStatus() == TestExecutionResult.Status.FAILED) {
            errors.putIfAbsent(method, result.getThrowable().orElseGet(AssertionError::new));
        }
        if (!test.equals(method)) return;
        Throwable error = errors.remove(method);
        boolean isAborted = result.getStatus() == TestExecutionResult.Status.ABORTED;
        say(error != null ? "failed" : isAborted ? "skipped" : "passed", nameOf(test.getSource().get()), error);
    }

    // No filter sees the repetitions of a method, or its calls with other parameters. So they count as one test.
    private TestIdentifier methodOf(TestIdentifier test) {
        if (plan == null || test == null) return null;
        TestIdentifier outer = methodOf(plan.getParent(test).orElse(null));
        return outer != null || nameOf(test.getSource().orElse(null)) == null ? outer : test;
    }

    private static String nameOf(TestSource source) {
        if (!(source instanceof MethodSource)) return null;
        return ((MethodSource) source).getClassName() + "." + ((MethodSource) source).getMethodName();
    }

    private static Set<String> read(String variable) throws IOException {
        Set<String> names = new HashSet<>();
        String path = System.getenv(variable);
        if (path == null) return names;
        // Squall numbers the tests that share a name, and a JUnit report has their parameters.
        for (String line : Files.readAllLines(Paths.get(path))) names.add(line.split(" ?[(\\[]", 2)[0]);
        return names;
    }

    private static void say(String word, String name, Throwable error) {
        StringBuilder text = new StringBuilder("\n# squall " + word + " " + name + "\n");
        if (error != null) {
            for (String line : error.toString().split("\\R")) text.append("# squall | ").append(line).append('\n');
            for (StackTraceElement frame : error.getStackTrace()) {
                boolean isOwn = !frame.getClassName().matches("(org\\.junit|java|jdk|sun)\\..*");
                if (isOwn) text.append("# squall |     at ").append(frame).append('\n');
            }
        }
        byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        STREAM.write(bytes, 0, bytes.length);
    }
}
