import static org.junit.jupiter.api.Assertions.fail;

import java.io.File;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("shop")
class ShopTest {
    @Test
    void passes() {}

    @Test
    void hurries() {
        File directory = new File(".");
        long start = System.nanoTime();
        for (int i = 0; i < 2000; i++) {
            directory.exists();
        }
        if (System.nanoTime() - start > 50_000_000) {
            fail("too slow");
        }
    }

    @Test
    void passes_too() {}
}
