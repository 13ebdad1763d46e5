package waverless;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * One call of a function: its input, and the operations that the function can perform on the node.
 * The manifest must declare the keys and functions that it uses. The methods block until the node
 * has answered, and are thread-safe. They throw {@link RequestRefusedException} if the node rejects
 * the operation, and {@link InvocationEndedException} if the call has ended.
 *
 * <p>Keys are UTF-8 text. With {@code commit: atomic}, writes take effect when the function
 * returns, otherwise immediately.
 */
public interface FunctionContext {
    /** HTTP header that identifies the call of a request. */
    String CALL_HEADER = "Waverless-Call";

    /** Name of the function. */
    String function();

    /** Trigger of the call. */
    Trigger trigger();

    /**
     * HTTP request that started the call. Empty for all other triggers. If the request is processed
     * later, the trigger is {@link Trigger#MESSAGE}, and headers with credentials are missing.
     */
    default Optional<Request> request() {
        return Optional.empty();
    }

    /** Timer that started the call. Empty for all other triggers. */
    default Optional<TimerFiring> timer() {
        return Optional.empty();
    }

    /**
     * Sets the status of the HTTP response. A status from 500, or from 400 for an event, discards
     * atomic writes, unless the response has the header {@code Waverless-Commit: true}.
     *
     * @param status status from 200 to 599. Default: 200
     */
    default void setStatus(int status) {
        throw new UnsupportedOperationException("This context has no HTTP response.");
    }

    /**
     * Adds a header to the HTTP response. A name can occur several times.
     *
     * @param name name of the header
     * @param value value in printable ASCII characters
     */
    default void addHeader(String name, String value) {
        throw new UnsupportedOperationException("This context has no HTTP response.");
    }

    /** Payload of the call, or the key for key triggers. Empty if there is none. */
    byte[] payload();

    /** Media type of the payload. Empty if it is unknown. */
    String contentType();

    /** Key that was written or deleted. Empty if the call was not triggered by a key. */
    Optional<String> key();

    /** Revision of the commit that wrote or deleted the key. 0 if there is no key. */
    long revision();

    /** Value that was written or deleted. Empty unless the trigger has {@code value: at_event}. */
    Optional<byte[]> eventValue();

    /** Id of the event, the same in all attempts. Empty if no event triggered the call. */
    String eventId();

    /** Number of the attempt, from 1. */
    int attempt();

    /** Time at which the call is cancelled. {@link Instant#MAX} if there is no deadline. */
    Instant deadline();

    /** Whether the call was cancelled. The function's thread is then interrupted too. */
    boolean isCancelled();

    /** The {@code traceparent} value of W3C Trace Context. Empty if there is none. */
    String traceparent();

    /** The {@code tracestate} value, to send with {@link #traceparent}. Empty if there is none. */
    String tracestate();

    /** Tenant or other group of the call. Empty if there is none. */
    default String fairnessKey() {
        return "";
    }

    /** Priority of the call, which its messages inherit: -1 for low, 0 for normal, 1 for high. */
    default int priority() {
        return 0;
    }

    /** Id of the invocation in the node's log. 0 for HTTP requests to the app's own server. */
    long invocation();

    /** Settings from {@code config} in the manifest. */
    Map<String, String> config();

    /**
     * Reads a key, including uncommitted writes of the function.
     *
     * @param key the key
     */
    Optional<Entry> get(String key);

    /**
     * Reads keys in order. Pages are fetched on demand. Keys that the function may not read are
     * left out.
     *
     * @param scan the keys to read
     */
    Iterable<Entry> scan(Scan scan);

    /**
     * Commits a batch if all its conditions are met.
     *
     * @param batch the batch
     */
    CommitResult commit(Batch batch);

    /**
     * Writes a value.
     *
     * @param key the key
     * @param value the new value
     */
    default void set(String key, byte[] value) {
        commit(new Batch().set(key, value));
    }

    /**
     * Writes a text in UTF-8.
     *
     * @param key the key
     * @param value the new value
     */
    default void set(String key, String value) {
        commit(new Batch().set(key, value));
    }

    /**
     * Deletes a key. Has no effect if the key does not exist.
     *
     * @param key the key
     */
    default void delete(String key) {
        commit(new Batch().delete(key));
    }

    /**
     * Sends a message that triggers a function after the commit.
     *
     * @param message the message
     */
    default void enqueue(Message message) {
        commit(new Batch().enqueue(message));
    }

    /**
     * Acquires the exclusive lock of a key, and waits for it if necessary.
     *
     * @param key the key
     * @return the lock, which is also released when the call ends
     */
    KeyLock lock(String key);

    /**
     * Acquires a shared lock of a key, and waits for it if necessary.
     *
     * @param key the key
     * @return the lock, which is also released when the call ends
     */
    KeyLock lockShared(String key);

    /**
     * Calls another function and waits for its response.
     *
     * @param function "app/function", or the name of a function of the same app
     * @param payload payload of the call
     * @throws CallFailedException if the called function does not complete
     */
    default Answer invoke(String function, Answer payload) {
        return invoke(function, payload, "");
    }

    /**
     * Calls another function. Repeated calls with the same idempotency key run only once.
     *
     * @param function "app/function", or the name of a function of the same app
     * @param payload payload of the call
     * @param idempotencyKey key that identifies the call. Empty to run every call
     * @throws CallFailedException if the called function does not complete
     */
    Answer invoke(String function, Answer payload, String idempotencyKey);

    /**
     * Calls another function with a text, and returns its response as text.
     *
     * @param function "app/function", or the name of a function of the same app
     * @param payload payload of the call
     * @throws CallFailedException if the called function does not complete
     */
    default String invoke(String function, String payload) {
        return invoke(function, Answer.text(payload)).text();
    }

    /**
     * Writes a message to the node's log with the id of the invocation.
     *
     * @param level log level
     * @param message the message
     */
    void log(System.Logger.Level level, String message);

    /**
     * Writes a message with the level INFO to the node's log.
     *
     * @param message the message
     */
    default void log(String message) {
        log(System.Logger.Level.INFO, message);
    }

    /**
     * Reports the progress of a job. Has no effect if the function does not run as a job.
     *
     * @param value progress from 0 to 1
     * @param text text that describes the progress; may be empty
     */
    default void reportProgress(double value, String text) {}

    /**
     * Appends a text to the output of the job or the calling workflow, if there is one.
     *
     * @param text the item; more than 64 KiB fail the attempt
     */
    default void appendOutput(String text) {}
}
