package waverless;

import java.nio.charset.StandardCharsets;

/** A call as received from the node. */
record Call(
    long id,
    String function,
    byte[] payload,
    String contentType,
    Trigger trigger,
    byte[] key,
    long revision,
    byte[] value,
    String eventId,
    int attempt,
    long timeoutMs,
    String traceparent,
    long invocation,
    String tracestate,
    ProtoReader request,
    TimerFiring timer,
    String fairnessKey,
    int priority
) {
    private static final byte[] NOTHING = new byte[0];

    static Call read(Frame frame) throws WireException {
        ProtoReader reader = frame.body();
        String function = "";
        String contentType = "";
        String eventId = "";
        String traceparent = "";
        String tracestate = "";
        byte[] payload = null;
        byte[] key = null;
        byte[] value = null;
        Trigger trigger = Trigger.UNKNOWN;
        long revision = 0;
        long attempt = 0;
        long timeout = 0;
        long invocation = 0;
        ProtoReader request = null;
        TimerFiring timer = null;
        String fairnessKey = "";
        long zigzag = 0;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> function = reader.text();
                case 2 -> payload = reader.bytes();
                case 3 -> contentType = reader.text();
                case 4 -> trigger = Trigger.of(reader.number());
                case 5 -> key = reader.bytes();
                case 6 -> revision = reader.number();
                case 7 -> value = reader.bytes();
                case 8 -> eventId = reader.text();
                case 9 -> attempt = reader.number();
                case 10 -> timeout = reader.number();
                case 11 -> traceparent = reader.text();
                case 12 -> invocation = reader.number();
                case 13 -> tracestate = reader.text();
                case 14 -> request = reader.message(); // Decoded only if the function reads it.
                case 15 -> timer = TimerFiring.read(reader.message());
                case 20 -> fairnessKey = reader.text();
                case 21 -> zigzag = reader.number();
                default -> { }
            }
        }
        if (payload == null) {
            payload = key == null ? NOTHING : key;
        }
        return new Call(
            frame.id(), function, payload, contentType, trigger, key, revision, value, eventId,
            (int) attempt, timeout, traceparent, invocation, tracestate, request, timer,
            fairnessKey, (int) ((zigzag >>> 1) ^ -(zigzag & 1))
        );
    }

    /** Creates the call for an HTTP request, for which the node sends only an id. */
    static Call http(long id, String function) {
        return new Call(
            id, function, NOTHING, "", Trigger.HTTP, null, 0, null, "", 1, 0, "", 0, "", null, null,
            "", 0
        );
    }

    /** Parses the header {@link FunctionContext#CALL_HEADER}. Returns 0 if it is missing. */
    static long parseId(String header) {
        try {
            return header == null ? 0 : Long.parseUnsignedLong(header);
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    String keyText() {
        return new String(key, StandardCharsets.UTF_8);
    }
}
