import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A counter in a mapped file. Each request is a line with a number to add, and its answer is the sum. */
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

    private void serve(Socket client) {
        try (client) {
            var lines = new BufferedReader(new InputStreamReader(client.getInputStream()));
            var answers = new PrintStream(client.getOutputStream());
            for (String line; (line = lines.readLine()) != null; ) {
                answers.println(add(Long.parseLong(line)));
            }
        } catch (IOException lost) {
            System.err.println(lost);
        }
    }

    public static void main(String[] arguments) throws IOException {
        var counter = new Counter();
        try (var listener = new ServerSocket(7000)) {
            System.out.println("listening");
            while (true) {
                var client = listener.accept();
                new Thread(() -> counter.serve(client)).start();
            }
        }
    }
}
