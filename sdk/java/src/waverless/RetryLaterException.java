package waverless;

import java.time.Duration;

/**
 * Thrown by a function that must run again later. An event uses no attempt. An HTTP caller gets
 * the status 429.
 */
public final class RetryLaterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Seconds or an HTTP date. Empty for the default delay. */
    final String retryAfter;

    /**
     * Asks for a retry after a delay.
     *
     * @param delay the delay, which the node limits to 100 ms to 24 hours
     */
    public RetryLaterException(Duration delay) {
        this(String.valueOf(delay.getSeconds() + delay.getNano() / 1e9));
    }

    /**
     * Asks for the retry that an HTTP response has requested.
     *
     * @param retryAfter value of the header Retry-After, or null for one second
     */
    public RetryLaterException(String retryAfter) {
        super("A later retry was requested.");
        this.retryAfter = retryAfter == null ? "" : retryAfter;
    }
}
