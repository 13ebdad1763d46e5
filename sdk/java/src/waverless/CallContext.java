package waverless;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Context of a running call. */
final class CallContext implements FunctionContext {
    private final Call call;
    private final Session session;
    private final long deadlineMs;
    private volatile List<Header> headers = List.of();
    private volatile int status;
    private volatile boolean cancelled;
    private Request request;

    CallContext(Call call, Session session) {
        this.call = call;
        this.session = session;
        deadlineMs = System.currentTimeMillis() + call.timeoutMs();
    }

    void cancel() {
        cancelled = true;
    }

    @Override
    public String function() {
        return call.function();
    }

    @Override
    public Trigger trigger() {
        return call.trigger();
    }

    @Override
    public synchronized Optional<Request> request() {
        if (request == null && call.request() != null) {
            try {
                request = Request.read(call.request());
            } catch (WireException e) {
                throw new IllegalStateException(e);
            }
        }
        return Optional.ofNullable(request);
    }

    @Override
    public Optional<TimerFiring> timer() {
        return Optional.ofNullable(call.timer());
    }

    @Override
    public void setStatus(int status) {
        if (status < 200 || status > 599) {
            throw new IllegalArgumentException(
                "The HTTP status is " + status + "; expected 200 to 599."
            );
        }
        this.status = status;
    }

    @Override
    public synchronized void addHeader(String name, String value) {
        List<Header> longer = new ArrayList<>(headers);
        longer.add(new Header(Objects.requireNonNull(name), Objects.requireNonNull(value)));
        headers = longer;
    }

    /** Creates the result for the answer of the function. */
    Result complete(Answer answer) {
        return new Result(
            Status.COMPLETED, answer == null ? Answer.NONE : answer, "", status, headers
        );
    }

    @Override
    public byte[] payload() {
        return call.payload();
    }

    @Override
    public String contentType() {
        return call.contentType();
    }

    @Override
    public Optional<String> key() {
        return call.key() == null ? Optional.empty() : Optional.of(call.keyText());
    }

    @Override
    public long revision() {
        return call.revision();
    }

    @Override
    public Optional<byte[]> eventValue() {
        return Optional.ofNullable(call.value());
    }

    @Override
    public String eventId() {
        return call.eventId();
    }

    @Override
    public int attempt() {
        return call.attempt();
    }

    @Override
    public Instant deadline() {
        return call.timeoutMs() == 0 ? Instant.MAX : Instant.ofEpochMilli(deadlineMs);
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public String traceparent() {
        return call.traceparent();
    }

    @Override
    public String tracestate() {
        return call.tracestate();
    }

    @Override
    public String fairnessKey() {
        return call.fairnessKey();
    }

    @Override
    public int priority() {
        return call.priority();
    }

    @Override
    public long invocation() {
        return call.invocation();
    }

    @Override
    public Map<String, String> config() {
        return session.config();
    }

    @Override
    public Optional<Entry> get(String key) {
        ProtoWriter request = new ProtoWriter().number(1, call.id()).text(2, key);
        return Optional.ofNullable(
            session.ask(Kind.GET, request, Kind.GOT, reply -> Replies.got(key, reply))
        );
    }

    @Override
    public Iterable<Entry> scan(Scan scan) {
        return () -> new ScanIterator(this, scan);
    }

    Page page(Scan scan, int entries, byte[] after) {
        ProtoWriter request = scan.write(call.id(), entries, after);
        return session.ask(Kind.SCAN, request, Kind.SCANNED, Replies::scanned);
    }

    @Override
    public CommitResult commit(Batch batch) {
        ProtoWriter request = batch.write(call.id());
        return session.ask(Kind.COMMIT, request, Kind.COMMITTED, Replies::committed);
    }

    @Override
    public KeyLock lock(String key) {
        return lock(key, false);
    }

    @Override
    public KeyLock lockShared(String key) {
        return lock(key, true);
    }

    private KeyLock lock(String key, boolean shared) {
        ProtoWriter request = new ProtoWriter().number(1, call.id()).text(2, key).flag(3, shared);
        long[] held = session.ask(Kind.LOCK, request, Kind.LOCKED, Replies::locked);
        return new HeldLock(session, call.id(), held[0], held[1]);
    }

    @Override
    public Answer invoke(String function, Answer payload, String idempotencyKey) {
        ProtoWriter request = new ProtoWriter(payload.body().length + 64)
            .number(1, call.id())
            .text(2, function)
            .alsoEmpty(3, payload.body())
            .text(4, payload.contentType())
            .text(5, idempotencyKey);
        Result result = session.ask(Kind.INVOKE, request, Kind.RESULT, Result::read);
        if (result.status() != Status.COMPLETED) {
            throw new CallFailedException(result.status(), function + ": " + result.error());
        }
        return result.answer();
    }

    @Override
    public void log(System.Logger.Level level, String message) {
        session.log(call.id(), level, message);
    }

    @Override
    public void reportProgress(double value, String text) {
        long thousandths = Math.round(Math.min(1, Math.max(0, value)) * 1000);
        int progress = (int) Math.max(1, thousandths);
        session.log(call.id(), System.Logger.Level.INFO, text, progress);
    }

    @Override
    public void appendOutput(String text) {
        if (text.codePoints().anyMatch(point -> Character.getType(point) == Character.SURROGATE)) {
            throw new IllegalArgumentException(
                    "The output item has half of a surrogate pair. Split text between characters.");
        }
        session.post(Kind.OUTPUT, new ProtoWriter().number(1, call.id()).text(2, text));
    }
}
