package waverless;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** A session with the node, from the handshake to the end of the connection. */
final class Session {
    private static final ProtoWriter NOTHING = new ProtoWriter(0);

    private final Connection connection;
    private final Welcome welcome;
    private final AppDefinition app;
    private final SessionEvents events;
    private final HostRequests requests;
    private final RunningCalls calls = new RunningCalls();
    private final ReadLoop loop;

    Session(Connection connection, Welcome welcome, AppDefinition app, SessionEvents events) {
        this.connection = connection;
        this.welcome = welcome;
        this.app = app;
        this.events = events;
        requests = new HostRequests(connection, welcome);
        loop = new ReadLoop(connection, this);
        connection.reader().limit(welcome.frameBytesMax());
    }

    void start() {
        loop.start();
    }

    Map<String, String> config() {
        return welcome.config();
    }

    RunningCalls calls() {
        return calls;
    }

    <T> T ask(int kind, ProtoWriter request, int answer, ReplyReader<T> reader) {
        loop.leaveBeforeWaiting();
        return requests.ask(kind, request, answer, reader);
    }

    void log(long call, System.Logger.Level level, String message) {
        log(call, level, message, 0);
    }

    void log(long call, System.Logger.Level level, String message, int progress) {
        post(Kind.LOG, LogEntry.write(call, level, message, progress));
    }

    /** Sends a frame that has no answer. */
    void post(int kind, ProtoWriter body) {
        loop.leaveBeforeWaiting();
        try {
            connection.writer().awaitRoom();
            connection.send(0, kind, body);
        } catch (IOException e) {
            connection.fail(e);
        }
    }

    /** Handles a frame. Returns false if another thread has continued reading. */
    boolean take(Frame frame) throws IOException {
        switch (frame.kind()) {
            case Kind.CALL -> {
                return call(Call.read(frame));
            }
            case Kind.CANCEL -> calls.cancel(frame.id());
            case Kind.PING -> connection.writer().add(frame.id(), Kind.PONG, NOTHING);
            case Kind.DRAIN -> calls.whenNone(events::drained);
            case Kind.PREPARE -> events.prepare(frame.id());
            case Kind.GOT, Kind.SCANNED, Kind.COMMITTED, Kind.LOCKED, Kind.UNLOCKED, Kind.RESULT,
                Kind.REFUSAL -> requests.answer(frame);
            default -> { }
        }
        return true;
    }

    /** Sends all waiting frames and a last one, and closes the connection. */
    void finish(long id, int kind) throws IOException {
        if (kind != 0) {
            connection.writer().add(id, kind, NOTHING);
        }
        connection.writer().finish();
        connection.close();
    }

    void end(IOException reason) {
        IOException cause = connection.fail(reason);
        requests.close();
        calls.cancelAll();
        events.lost(this, cause);
    }

    private boolean call(Call call) throws IOException {
        AppFunction function = app.function(call.function());
        if (function == null) {
            String error = "The process has no function '" + call.function() + "'.";
            answer(call, Result.failed(Status.NOT_FOUND, error));
            return true;
        }
        RunningCall running = calls.open(call, this);
        if (app.mayRunInline() && function.pace().isQuick()) {
            return loop.runInline(function, () -> run(call, function, running));
        }
        try {
            app.executor().execute(() -> runApart(call, function, running));
        } catch (RejectedExecutionException e) {
            calls.close(call);
            answer(call, Result.failed(Status.OVERLOADED, "The process has no free thread."));
        }
        return true;
    }

    private void runApart(Call call, AppFunction function, RunningCall running) {
        connection.writer().awaitRoom();
        long begin = System.nanoTime();
        run(call, function, running);
        function.pace().ended(System.nanoTime() - begin);
        try {
            connection.writer().flush();
        } catch (IOException e) {
            connection.fail(e);
        }
    }

    private void run(Call call, AppFunction function, RunningCall running) {
        Result result;
        if (running.begin()) {
            try {
                result = function.run(running.context());
            } finally {
                running.end();
            }
        } else {
            result = Result.failed(Status.CANCELLED, "The call was cancelled before it began.");
        }
        try {
            answer(call, result);
        } catch (IOException e) {
            connection.fail(e);
        } finally {
            calls.close(call);
        }
    }

    private void answer(Call call, Result result) throws IOException {
        ProtoWriter body = result.write();
        long size = FrameWriter.size(call.id(), Kind.RESULT, body.length());
        if (size > welcome.frameBytesMax()) {
            String error = "A response of " + size + " bytes is longer than " + welcome.frameBytesMax() + ".";
            body = Result.failed(Status.TOO_LARGE, error).write();
        }
        connection.writer().add(call.id(), Kind.RESULT, body);
    }
}
