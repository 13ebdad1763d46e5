package waverless;

import java.nio.charset.StandardCharsets;

/**
 * A key with its value.
 *
 * @param key the key
 * @param value the bytes of the value
 * @param revision revision of the commit that wrote the value. Provisional or 0 for a write of the
 *     function itself
 */
public record Entry(String key, byte[] value, long revision) {
    /** Returns the value as UTF-8 text. */
    public String text() {
        return new String(value, StandardCharsets.UTF_8);
    }
}
