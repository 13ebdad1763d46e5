package waverless;

import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** A message that triggers a function after the commit that contains the message. Immutable. */
public final class Message {
    private final String function;
    private final byte[] payload;
    private final long delayMs;
    private final Integer priority;
    private final String idempotencyKey;
    private final String orderingKey;
    private final String fairnessKey;
    private final ProtoWriter debounce;

    private Message(
        String function, byte[] payload, long delayMs, Integer priority, String idempotencyKey,
        String orderingKey, String fairnessKey, ProtoWriter debounce
    ) {
        this.function = function;
        this.payload = payload;
        this.delayMs = delayMs;
        this.priority = priority;
        this.idempotencyKey = idempotencyKey;
        this.orderingKey = orderingKey;
        this.fairnessKey = fairnessKey;
        this.debounce = debounce;
    }

    /**
     * Creates a message.
     *
     * @param function "app/function", or the name of a function of the same app
     * @param payload payload of the message
     */
    public static Message to(String function, byte[] payload) {
        return new Message(function, payload, 0, null, "", "", "", null);
    }

    /**
     * Creates a message with a text in UTF-8.
     *
     * @param function "app/function", or the name of a function of the same app
     * @param payload payload of the message
     */
    public static Message to(String function, String payload) {
        return to(function, payload.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the message with a delay.
     *
     * @param delay time after the commit, in whole milliseconds, at most 400 days
     */
    public Message after(Duration delay) {
        long delayed = Batch.milliseconds(delay);
        return new Message(
            function, payload, delayed, priority, idempotencyKey, orderingKey, fairnessKey, debounce
        );
    }

    /** Returns the message with high priority: it is processed before other waiting messages. */
    public Message urgent() {
        return new Message(
            function, payload, delayMs, 1, idempotencyKey, orderingKey, fairnessKey, debounce
        );
    }

    /** Returns the message with normal priority, instead of the priority of the call. */
    public Message normal() {
        return new Message(
            function, payload, delayMs, 0, idempotencyKey, orderingKey, fairnessKey, debounce
        );
    }

    /** Returns the message with low priority: it is processed after other waiting messages. */
    public Message unhurried() {
        return new Message(
            function, payload, delayMs, -1, idempotencyKey, orderingKey, fairnessKey, debounce
        );
    }

    /**
     * Returns the message with an idempotency key. A second message with the same key is dropped.
     *
     * @param key key that identifies the message
     */
    public Message once(String key) {
        return new Message(
            function, payload, delayMs, priority, key, orderingKey, fairnessKey, debounce
        );
    }

    /**
     * Returns the message with an ordering key. Messages to one function with the same key are
     * processed in order.
     *
     * @param key the ordering key
     */
    public Message inOrder(String key) {
        return new Message(
            function, payload, delayMs, priority, idempotencyKey, key, fairnessKey, debounce
        );
    }

    /**
     * Returns the message with a fairness key, instead of the key of the call.
     *
     * @param key tenant or other group of the message
     */
    public Message fairnessKey(String key) {
        return new Message(
            function, payload, delayMs, priority, idempotencyKey, orderingKey, key, debounce
        );
    }

    /**
     * Returns the message with a debounce key. The waiting messages with one key cause one run,
     * which gets the last payload. Cannot be combined with a delay or an ordering key.
     *
     * @param key the debounce key
     * @param quiet time without a further message after which the run is due. Can be zero
     * @param longest time after the first message at which the run is due in any case, from
     *     {@code quiet} to 30 days
     */
    public Message debounce(String key, Duration quiet, Duration longest) {
        ProtoWriter options = new ProtoWriter(64)
            .text(1, key)
            .number(2, Batch.milliseconds(quiet))
            .number(3, Batch.milliseconds(longest));
        return new Message(
            function, payload, delayMs, priority, idempotencyKey, orderingKey, fairnessKey, options
        );
    }

    ProtoWriter write() {
        ProtoWriter fields = new ProtoWriter(payload.length + 64)
            .text(1, function)
            .bytes(2, payload)
            .number(3, delayMs)
            .signed(4, priority == null ? 0 : priority)
            .text(5, idempotencyKey)
            .text(6, orderingKey)
            .text(9, fairnessKey)
            .number(10, priority != null && priority == 0 ? 1 : 0);
        return debounce == null ? fields : fields.message(7, debounce);
    }
}
