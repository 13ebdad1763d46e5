package waverless;

/** Range, order and limit of keys to read. Immutable. */
public final class Scan {
    private final String from;
    private final String to;
    private final int limit;
    private final boolean reverse;
    private final boolean keysOnly;

    private Scan(String from, String to, int limit, boolean reverse, boolean keysOnly) {
        this.from = from;
        this.to = to;
        this.limit = limit;
        this.reverse = reverse;
        this.keysOnly = keysOnly;
    }

    /**
     * Selects all keys with a prefix.
     *
     * @param prefix the prefix
     */
    public static Scan prefix(String prefix) {
        return new Scan(prefix, "", 0, false, false);
    }

    /**
     * Selects all keys of a range.
     *
     * @param from first key
     * @param to end of the range, exclusive. Must not be empty
     */
    public static Scan range(String from, String to) {
        if (to.isEmpty()) {
            throw new IllegalArgumentException("A range needs an end. Otherwise use Scan.prefix.");
        }
        return new Scan(from, to, 0, false, false);
    }

    /**
     * Returns the scan with a limit.
     *
     * @param entries maximum number of entries, at least 1
     */
    public Scan limit(int entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("The limit is " + entries + "; it must be at least 1.");
        }
        return new Scan(from, to, entries, reverse, keysOnly);
    }

    /** Returns the scan in descending order. */
    public Scan reverse() {
        return new Scan(from, to, limit, true, keysOnly);
    }

    /** Returns a scan that loads no values. Its entries have empty values. */
    public Scan keysOnly() {
        return new Scan(from, to, limit, reverse, true);
    }

    int limit() {
        return limit;
    }

    ProtoWriter write(long call, int entries, byte[] after) {
        return new ProtoWriter()
            .number(1, call)
            .text(2, from)
            .text(3, to)
            .number(4, entries)
            .flag(5, reverse)
            .bytes(6, after)
            .flag(30, keysOnly);
    }
}
