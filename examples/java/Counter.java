import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.Executors;

/** A counter in a mapped file. A request adds the number in its body, if it has one, and its response has the sum. */
public final class Counter {
    private final MappedByteBuffer count;

    private Counter() throws IOException {
        try (var file = FileChannel.open(Path.of("count"), CREATE, READ, WRITE);
                var folder = FileChannel.open(Path.of("."), READ)) {
            count = file.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES);
            // The last process may have been killed between its store and its sync.
            file.force(true);
            folder.force(true);
        }
    }

    private synchronized long add(long amount) {
        if (amount != 0) {
            count.putLong(0, count.getLong(0) + amount);
            count.force();
        }
        return count.getLong(0);
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            var amount = new String(exchange.getRequestBody().readAllBytes());
            var sum = Long.toString(add(amount.isEmpty() ? 0 : Long.parseLong(amount))).getBytes();
            exchange.sendResponseHeaders(200, sum.length);
            exchange.getResponseBody().write(sum);
        }
    }

    public static void main(String[] arguments) throws IOException {
        var counter = new Counter();
        var server = HttpServer.create(new InetSocketAddress(7000), 0);
        server.createContext("/count", counter::serve);
        server.setExecutor(Executors.newCachedThreadPool());
        server.start();
        System.out.println("listening");
    }
}
